#include "lab/ui/upload.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "base/fd.h"
#include "base/text.h"

namespace panal {

// Returns the terminal's foreground process group: the shell or the command that it is running.
static Result<int64_t> foreground_process_group(int leader) {
  TRY(const std::string stat, read_file("/proc/" + std::to_string(leader) + "/stat", 4096));
  // The fields after the command name are state, ppid, pgrp, session, tty_nr and tpgid.
  const auto fields = split(stat.substr(stat.rfind(')') + 1), ' ');
  // The text starts with a space, so the first field is empty and tpgid has the index 6.
  const auto group = fields.size() > 6 ? parse_int(fields[6]) : std::nullopt;
  if (!group || *group <= 0) return fail(Code::kNotFound, "the terminal session has ended");
  return *group;
}

static Result<Fd> open_directory(const std::string& path) {
  Fd dir(::open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!dir) return fail(sys_error(errno, "open", path));
  return dir;
}

// Opens the directory that receives the upload, which is the working directory of the terminal's foreground
// process. Paths through /proc/PID resolve in the node's mount namespace.
static Result<Fd> open_upload_dir(const FileUpload& upload) {
  const auto group =
      upload.terminal_pid > 0 ? foreground_process_group(upload.terminal_pid) : fail(Code::kNotFound, "");
  if (group) {
    auto dir = open_directory("/proc/" + std::to_string(*group) + "/cwd");
    if (dir) return dir;
  }
  // Without a terminal, or if its process has exited, the file goes to the home directory.
  const char* home = std::getenv("HOME");
  return open_directory("/proc/" + std::to_string(upload.node_pid) + "/root" + (home ? home : "/root"));
}

static Result<std::string> path_of_fd(const Fd& dir) {
  std::array<char, 4096> text{};
  const std::string link = "/proc/self/fd/" + std::to_string(dir.get());
  const ssize_t length = ::readlink(link.c_str(), text.data(), text.size());
  if (length < 0) return fail(sys_error(errno, "readlink", link));
  return std::string(text.data(), static_cast<size_t>(length));
}

static Result<> check_file_name(const std::string& name) {
  const bool is_name = !name.empty() && name != "." && name != ".." && !name.contains('/');
  if (is_name && !name.contains('\0')) return {};
  return fail(Code::kInvalid, "\"" + name + "\" is not a valid file name");
}

static Task<Result<>> write_body(AsioLoop& loop, HttpExchange& http, const Fd& file) {
  int64_t size = 0;
  for (;;) {
    CO_TRY(const std::string chunk, co_await http.read_body());
    if (chunk.empty()) co_return Result<>{};
    size += static_cast<int64_t>(chunk.size());
    if (size > kMaxUploadBytes)
      co_return fail(Code::kTooLarge, "the file exceeds the upload limit of 100 MB");
    const std::function<Result<>()> write = [&] { return write_all(file.get(), chunk); };
    CO_TRYV(co_await blocking(loop, write, Lane::kRemote));
  }
}

Task<Result<std::string>> receive_upload(AsioLoop& loop, HttpExchange& http, FileUpload upload) {
  CO_TRYV(check_file_name(upload.name));
  CO_TRY(const Fd dir, open_upload_dir(upload));
  CO_TRY(const std::string dir_path, path_of_fd(dir));
  // The descriptor's number keeps the names of concurrent uploads apart.
  const std::string temp_name = ".panal-" + std::to_string(::getpid()) + "-" + std::to_string(dir.get());
  const Fd file(::openat(dir.get(), temp_name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
  if (!file) co_return fail(sys_error(errno, "create a file in", dir_path));
  auto result = co_await write_body(loop, http, file);
  const unsigned flags = upload.overwrite ? 0 : RENAME_NOREPLACE;
  if (result && ::renameat2(dir.get(), temp_name.c_str(), dir.get(), upload.name.c_str(), flags) != 0)
    result = errno == EEXIST ? fail(Code::kConflict, upload.name + " already exists in " + dir_path)
                             : fail(sys_error(errno, "create", dir_path + "/" + upload.name));
  if (result) co_return dir_path;
  ::unlinkat(dir.get(), temp_name.c_str(), 0);
  co_return std::unexpected(result.error());
}

}  // namespace panal
