// Assertions for programmer errors. CHECK is enabled in release builds and aborts the process. Containers
// outlive the daemon, so aborting is safer than continuing with a broken invariant.
#pragma once
#include <cstdio>
#include <cstdlib>

#define CHECK(cond)                                                                   \
  do {                                                                                \
    if (!(cond)) [[unlikely]] {                                                       \
      std::fprintf(stderr, "CHECK failed: %s at %s:%d\n", #cond, __FILE__, __LINE__); \
      std::abort();                                                                   \
    }                                                                                 \
  } while (0)
