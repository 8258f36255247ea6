// The build includes this header before each unit test. Both doctest and base/check.h define CHECK, and the
// tests need doctest's.
#pragma once
#include "base/check.h"

#undef CHECK
#define DOCTEST_CONFIG_SUPER_FAST_ASSERTS  // Each assertion is one call, which compiles much faster.
#include <doctest/doctest.h>
