#include "history/records/daily_files.h"

#include <fcntl.h>

#include <cstring>

#include "base/fd.h"

namespace panal::history {

static constexpr size_t kDateLength = 10;
static constexpr size_t kReadBufferBytes = 128 << 10;

std::string DailyFiles::path(Day day) const {
  return directory_ + "/" + rfc3339(WallTime(day) + 12h).substr(0, kDateLength) + suffix_;
}

Result<> DailyFiles::append(Day day, std::string_view lines, Durability durability) const {
  TRYV(make_dirs(directory_));
  const std::string name = path(day);
  const Fd file(::open(name.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_NONBLOCK | O_CLOEXEC, 0600));
  if (!file) return fail(sys_error(errno, "open", name));
  if (::lseek(file.get(), 0, SEEK_END) >= max_file_bytes_)
    return fail(Code::kTooLarge, name + " has reached its limit");
  // The newline ends a line that a full disk or a power cut has left unfinished.
  TRYV(write_all(file.get(), "\n" + std::string(lines)));
  if (durability == Durability::kSynced && ::fdatasync(file.get()) != 0)
    return fail(sys_error(errno, "fdatasync", name));
  return {};
}

Result<> DailyFiles::replace(Day day, std::string_view lines) const {
  return write_file_atomic(path(day), lines);
}

void DailyFiles::remove(Day day) const { ::unlink(path(day).c_str()); }

Result<size_t> DailyFiles::remove_lines(const std::function<bool(std::string_view)>& is_removed) const {
  TRY(const std::vector<Day> all, days());
  size_t count = 0;
  for (const Day day : all) {
    std::string kept;
    const size_t count_before = count;
    TRYV(read(day, [&](std::string_view line) {
      if (is_removed(line))
        ++count;
      else
        kept.append(line).push_back('\n');
    }));
    if (count > count_before) TRYV(replace(day, kept));
  }
  return count;
}

Result<std::vector<Day>> DailyFiles::days() const {
  std::vector<Day> found;
  if (!exists(directory_)) return found;
  TRY(const std::vector<std::string> names, list_dir(directory_));
  for (const std::string& name : names) {
    const auto noon = parse_rfc3339(name.substr(0, kDateLength) + "T12:00:00Z");
    if (noon && name.substr(kDateLength) == suffix_) found.push_back(day_of(*noon));
  }
  return found;
}

Result<std::vector<Day>> DailyFiles::days_between(WallTime since, WallTime until) const {
  TRY(std::vector<Day> found, days());
  std::erase_if(found,
                [&](Day day) { return day < day_of(since) || day > day_of(until) + std::chrono::days(1); });
  return found;
}

Result<> DailyFiles::read(Day day, const std::function<void(std::string_view)>& visit) const {
  const std::string name = path(day);
  const Fd file(::open(name.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!file) return fail(sys_error(errno, "open", name));
  std::string buffer(kReadBufferBytes, '\0');
  for (size_t carried = 0;;) {
    const ssize_t count = ::read(file.get(), buffer.data() + carried, buffer.size() - carried);
    if (count < 0) return fail(sys_error(errno, "read", name));
    if (count == 0) return {};
    std::string_view rest(buffer.data(), carried + static_cast<size_t>(count));
    for (size_t end = rest.find('\n'); end != std::string_view::npos; end = rest.find('\n')) {
      if (end > 0) visit(rest.substr(0, end));
      rest.remove_prefix(end + 1);
    }
    carried = rest.size() == buffer.size() ? 0 : rest.size();
    std::memmove(buffer.data(), rest.data(), carried);
  }
}

}  // namespace panal::history
