import CTCMalloc
import Node

Daemon.main(trimmingAllocatorWith: MallocExtension_ReleaseFreeMemory)
