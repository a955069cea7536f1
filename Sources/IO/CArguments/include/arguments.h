#ifndef ARGUMENTS_H
#define ARGUMENTS_H

/// The number of arguments that the process was started with, its own name included: `argc`.
int arguments_count(void);

/// The argument at `index`, which is below the count: `argv[index]`.
const char *arguments_at(int index);

#endif
