#include "project/machine/disk.h"

#include <fmt/core.h>

#include <deque>

#include "base/path.h"
#include "compose/spec/scalars.h"
#include "sys/tls/sha256_digest.h"

namespace panal::project {

static constexpr size_t kMaxFollowedLinks = 40;

ByteSource bytes_of(std::string_view text) {
  return [text](const ByteSink& sink) { return sink(text); };
}

bool is_placeholder(const std::string& path) {
  const std::string name = path.substr(path.rfind('/') + 1);
  return name == ".gitkeep" || name == ".keep" || name == ".gitignore" || name == ".placeholder";
}

Result<std::string> Disk::read_text(const std::string& path, size_t limit_bytes) const {
  std::string text;
  TRYV(read(path, [&](std::string_view chunk) -> Result<> {
    text += chunk;
    if (text.size() <= limit_bytes) return {};
    return fail(Code::kTooLarge,
                fmt::format("{}: the file exceeds the size limit of {} MB", path, limit_bytes >> 20));
  }));
  return text;
}

ByteSource Disk::content_of(const std::string& path) const {
  return [this, path](const ByteSink& sink) {
    const std::string target = read_link(path);
    return target.empty() ? read(path, sink) : sink(target);
  };
}

std::string Disk::read_version(const std::string& path) const {
  const FileStatus found = status(path);
  if (!found.exists() || (found.is_directory() && list(path, 1) == std::vector<std::string>())) return "";
  const bool is_regular = found.type == FileType::kRegular && found.size <= kMaxFileBytes;
  if (!is_regular && found.type != FileType::kLink) return kOpaqueVersion;
  Sha256Digest digest;
  const Result<> hashed = content_of(path)([&digest](std::string_view chunk) {
    digest.add(chunk);
    return Result<>{};
  });
  const FileKind kind = !is_regular                ? FileKind::kLink
                        : (found.mode & 0100) != 0 ? FileKind::kExecutable
                                                   : FileKind::kRegular;
  return hashed ? static_cast<char>(kind) + digest.finish_hex() : kOpaqueVersion;
}

std::string Disk::find_repository(const std::string& directory) const {
  for (std::string path = directory; path.size() > 1; path = compose::parent_dir(path))
    if (exists(path + "/.git")) return path;
  return {};
}

bool Disk::walk(const std::string& path, size_t limit, const Visitor& visit) const {
  size_t count = 0;
  for (std::deque<std::string> waiting = {path}; !waiting.empty(); waiting.pop_front()) {
    const std::string& next = waiting.front();
    const FileStatus found = next == path ? target_status(next) : status(next);
    const Walk decision = found.exists() ? visit(next, found) : Walk::kSkip;
    if (decision == Walk::kStop) return false;
    if (decision == Walk::kSkip || !found.is_directory() || count > limit) continue;
    const auto names = list(next, limit + 1 - count);
    if (!names) return false;
    count += names->size();
    for (const std::string& name : *names) waiting.push_back(next + "/" + name);
  }
  return count <= limit;
}

std::string resolve_links(const std::string& root, std::string path,
                          const std::function<std::string(const std::string&)>& read_link,
                          std::vector<std::string>* links) {
  size_t end = root.size();
  for (size_t count = 0; count < kMaxFollowedLinks && is_within(path, root) && end < path.size();) {
    end = std::min(path.find('/', end + 1), path.size());
    const std::string link = path.substr(0, end), target = read_link(link);
    if (target.empty()) continue;
    if (links) links->push_back(link);
    const std::string start = target.starts_with('/') ? "" : compose::parent_dir(link) + "/";
    path = clean_absolute_path(start + target + path.substr(end));
    end = root.size();
    ++count;
  }
  return path;
}

}  // namespace panal::project
