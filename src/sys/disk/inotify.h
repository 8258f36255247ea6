// Watches files and directories with inotify(7).
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "io/directory_watch.h"
#include "io/file_watch.h"
#include "sys/loop/asio_loop.h"

namespace panal {

std::unique_ptr<FileWatch> watch_file(AsioLoop& loop, const std::string& path);
// The watch opens its descriptor when the first directory is added. It must live as long as the loop runs.
std::unique_ptr<DirectoryWatch> make_directory_watch(AsioLoop& loop);
// Waits until at least one of the directories is not empty. The paths are absolute and need not exist. It
// returns at once if inotify is unavailable.
Task<void> wait_for_directory_entry(AsioLoop& loop, std::vector<std::string> dirs);

}  // namespace panal
