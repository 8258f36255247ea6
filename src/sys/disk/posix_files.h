// Implements DurableFiles with system calls.
#pragma once
#include "io/durable_files.h"

namespace panal {

std::unique_ptr<DurableFiles> make_posix_files();

}  // namespace panal
