// Adapts a file to a Source that reads it on the thread pool.
#pragma once
#include <memory>

#include "base/fd.h"
#include "io/loop.h"
#include "io/stream.h"

namespace panal {

Source file_source(Loop& loop, std::shared_ptr<Fd> file);

}  // namespace panal
