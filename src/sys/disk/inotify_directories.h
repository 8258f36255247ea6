// Implements DirectoryWatch with one inotify(7) descriptor, which it opens when the first directory is added.
#pragma once
#include <memory>

#include "io/directory_watch.h"
#include "sys/loop/asio_loop.h"

namespace panal {

// The watch must live as long as the loop runs.
std::unique_ptr<DirectoryWatch> make_directory_watch(AsioLoop& loop);

}  // namespace panal
