// Swift's Mutex hands over a contended lock in uninstrumented code, so the thread sanitizer reports races on the values
// that it guards. Preloading this library annotates the handover.
#define _GNU_SOURCE
#include <dlfcn.h>

#define SWIFT __attribute__((swiftcall))
#define SELF __attribute__((swift_context))
#define LOCK "$s15Synchronization12_MutexHandleV9_lockSlowyys6UInt32VF"
#define UNLOCK "$s15Synchronization12_MutexHandleV11_unlockSlowyyF"

__attribute__((weak)) void __tsan_acquire(void *), __tsan_release(void *);
SWIFT void lock(unsigned thread, SELF void *mutex) __asm__(LOCK), unlock(SELF void *mutex) __asm__(UNLOCK);

SWIFT void lock(unsigned thread, SELF void *mutex) {
    ((__typeof__(lock) *)dlsym(RTLD_NEXT, LOCK))(thread, mutex);
    if (__tsan_acquire) __tsan_acquire(mutex);
}

SWIFT void unlock(SELF void *mutex) {
    if (__tsan_release) __tsan_release(mutex);
    ((__typeof__(unlock) *)dlsym(RTLD_NEXT, UNLOCK))(mutex);
}
