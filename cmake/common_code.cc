// The object of this file has the code of all inline functions and templates in the precompiled header.
#include "common_code.h"
