// The build includes this header before each unit test. Both doctest and base/check.h define CHECK, and the
// tests need doctest's.
#pragma once
#include "base/check.h"

#undef CHECK
#include <doctest/doctest.h>
