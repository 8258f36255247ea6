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

/// The process group that a terminal listens to: its shell, or what runs in it now.
static Result<int64_t> group_in_front(int leader) {
  TRY(const std::string stat, read_file("/proc/" + std::to_string(leader) + "/stat", 4096));
  // After the name in brackets: state, parent, group, session, terminal, the group in front.
  const auto fields = split(stat.substr(stat.rfind(')') + 1), ' ');
  const auto group = fields.size() > 6 ? parse_int(fields[6]) : std::nullopt;
  if (!group || *group <= 0) return fail(Code::kNotFound, "the terminal session has ended");
  return *group;
}

static Result<Fd> open_folder(const std::string& path) {
  Fd folder(::open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!folder) return fail(sys_error(errno, "open", path));
  return folder;
}

// Through /proc a folder is found in the machine's own mounts.
static Result<Fd> folder_for(const SentFile& wish) {
  const auto group = wish.terminal > 0 ? group_in_front(wish.terminal) : fail(Code::kNotFound, "");
  if (group) {
    auto folder = open_folder("/proc/" + std::to_string(*group) + "/cwd");
    if (folder) return folder;
  }
  const char* home = std::getenv("HOME");
  return open_folder("/proc/" + std::to_string(wish.machine) + "/root" + (home ? home : "/root"));
}

static Result<std::string> path_of(const Fd& folder) {
  std::array<char, 4096> text{};
  const std::string link = "/proc/self/fd/" + std::to_string(folder.get());
  const ssize_t length = ::readlink(link.c_str(), text.data(), text.size());
  if (length < 0) return fail(sys_error(errno, "readlink", link));
  return std::string(text.data(), static_cast<size_t>(length));
}

static Result<> check_name(const std::string& name) {
  const bool is_name = !name.empty() && name != "." && name != ".." && !name.contains('/');
  if (is_name && !name.contains('\0')) return {};
  return fail(Code::kInvalid, "\"" + name + "\" is not a valid file name");
}

static Task<Result<>> write_body(AsioLoop& loop, HttpExchange& http, const Fd& file) {
  int64_t size = 0;
  for (;;) {
    CO_TRY(const std::string piece, co_await http.read_body());
    if (piece.empty()) co_return Result<>{};
    size += static_cast<int64_t>(piece.size());
    if (size > kLongestSentFile)
      co_return fail(Code::kTooLarge, "the file exceeds the upload limit of 100 MB");
    const std::function<Result<>()> write = [&] { return write_all(file.get(), piece); };
    CO_TRYV(co_await blocking(loop, write, Lane::kRemote));
  }
}

Task<Result<std::string>> take_file(AsioLoop& loop, HttpExchange& http, SentFile wish) {
  CO_TRYV(check_name(wish.name));
  CO_TRY(const Fd folder, folder_for(wish));
  CO_TRY(const std::string where, path_of(folder));
  const std::string part = ".panal-" + std::to_string(::getpid()) + "-" + std::to_string(folder.get());
  const Fd file(::openat(folder.get(), part.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
  if (!file) co_return fail(sys_error(errno, "create a file in", where));
  auto done = co_await write_body(loop, http, file);
  const unsigned flags = wish.replaces ? 0 : RENAME_NOREPLACE;
  if (done && ::renameat2(folder.get(), part.c_str(), folder.get(), wish.name.c_str(), flags) != 0)
    done = errno == EEXIST ? fail(Code::kConflict, wish.name + " already exists in " + where)
                           : fail(sys_error(errno, "create", where + "/" + wish.name));
  if (done) co_return where;
  ::unlinkat(folder.get(), part.c_str(), 0);
  co_return std::unexpected(done.error());
}

}  // namespace panal
