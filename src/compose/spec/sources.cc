#include "compose/spec/sources.h"

#include "compose/spec/scalars.h"

namespace panal::compose {

constexpr size_t kMaxExpansionBytes = 160 << 20;  // enough for every TCP and UDP port

static size_t memory_size(const YamlNode& node) {
  size_t bytes = sizeof(YamlEntry) + node.text.size();
  for (const YamlNode& item : node.items) bytes += memory_size(item);
  for (const YamlEntry& entry : node.entries) bytes += entry.key.size() + memory_size(entry.value);
  return bytes;
}

int SourceFiles::add(std::string path) {
  paths_.push_back(std::move(path));
  return static_cast<int>(paths_.size()) - 1;
}

std::string SourceFiles::format_position(const YamlMark& mark) const {
  if (mark.line == 0) return "";
  return paths_[mark.file] + ":" + std::to_string(mark.line) + ":" + std::to_string(mark.column) + ": ";
}

void SourceFiles::warn(std::string text) {
  if (distinct_warnings_.insert(text).second) warnings_.push_back(std::move(text));
}

Result<> SourceFiles::charge(const YamlMark& mark, size_t bytes) {
  charged_bytes_ += bytes;
  if (charged_bytes_ <= kMaxExpansionBytes) return {};
  return fail(Code::kTooLarge, format_position(mark) + "the project expands to more than " +
                                   std::to_string(kMaxExpansionBytes >> 20) + " MB");
}

Result<> SourceFiles::charge(const YamlMark& mark, const YamlNode& copy) {
  return charge(mark, memory_size(copy));
}

Result<std::string> SourceFiles::resolve(const YamlMark& mark, std::string_view base_dir,
                                         std::string_view path, std::string_view home_dir) const {
  if (home_dir.empty() && !allows_unknown_home_ && (path == "~" || path.starts_with("~/")))
    return invalid(mark, "the path " + std::string(path) +
                             " needs a home directory: set the variable HOME, or write an absolute path");
  return resolve_path(base_dir, path, home_dir);
}

}  // namespace panal::compose
