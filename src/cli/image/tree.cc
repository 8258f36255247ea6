// `images --tree`: each image with the platforms that it has, what they take on the disk, and whether a
// container uses them. An engine that keeps one platform of an image has no branches.
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>

#include "cli/format/values.h"
#include "cli/image/commands.h"

namespace panal::cli {

namespace {

struct Row {
  std::string name;
  std::array<std::string, 4> cells;  // id, size on the disk, size of what was pulled, "U" if it is used
};

struct Shape {
  std::string_view heading;
  size_t width;
  bool is_number;
};
constexpr Shape kColumns[] = {
    {"ID", 12, false}, {"DISK USAGE", 10, true}, {"CONTENT SIZE", 12, true}, {"EXTRA", 5, false}};

std::array<std::string, 4> cells_of(std::string_view id, int64_t size, int64_t content, bool is_used) {
  return {short_id(id), size_text(static_cast<double>(size), 3), size_text(static_cast<double>(content), 3),
          is_used ? "U" : ""};
}

std::string platform_of(const Json& manifest) {
  const auto part = [&](std::string_view name) { return text_at(manifest, {"ImageData", "Platform", name}); };
  const std::string variant = part("variant");
  return part("os") + "/" + part("architecture") + (variant.empty() ? "" : "/" + variant);
}

/// Longest first, so that the last stands beside the numbers.
std::vector<std::string> names_of(const Json& image) {
  std::vector<std::string> out;
  for (const auto& name : array_at(image, {"RepoTags"}))
    if (str(name) != "<none>:<none>") out.push_back(str(name));
  std::ranges::stable_sort(out, std::greater<>(), &std::string::size);
  return out;
}

void add_image(std::vector<Row>& rows, const Json& image) {
  std::vector<Row> branches;
  int64_t content = 0;
  bool is_used = number_at(image, {"Containers"}) > 0;
  for (const auto& manifest : array_at(image, {"Manifests"})) {
    const int64_t own = number_at(manifest, {"Size", "Content"});
    content += own;
    if (text_at(manifest, {"Kind"}) != "image") continue;
    const bool has_containers = !array_at(manifest, {"ImageData", "Containers"}).empty();
    is_used |= has_containers;
    branches.push_back(
        {"\u251c\u2500 " + platform_of(manifest),
         cells_of(text_at(manifest, {"ID"}), number_at(manifest, {"Size", "Total"}), own, has_containers)});
  }
  if (!branches.empty()) branches.back().name.replace(0, std::string_view("\u251c").size(), "\u2514");
  std::vector<std::string> names = names_of(image);
  if (names.empty()) names.emplace_back("<untagged>");
  for (std::string& name : names) rows.push_back({std::move(name), {}});
  rows.back().cells = cells_of(text_at(image, {"Id"}), number_at(image, {"Size"}), content, is_used);
  rows.insert(rows.end(), branches.begin(), branches.end());
}

std::string in_columns(const Row& row, size_t name_width) {
  std::string line = row.name + std::string(name_width - screen_width(row.name), ' ');
  for (size_t i = 0; i < std::size(kColumns); ++i) {
    const std::string blanks(kColumns[i].width - std::min(kColumns[i].width, screen_width(row.cells[i])),
                             ' ');
    line += "   " + (kColumns[i].is_number ? blanks + row.cells[i] : row.cells[i] + blanks);
  }
  line.erase(line.find_last_not_of(' ') + 1);
  return line + "\n";
}

}  // namespace

Result<int> show_image_tree(const Session& s, const Json& images) {
  for (const char* flag : {"quiet", "no-trunc", "digests", "format"})
    if (s.args.has(flag))
      return fail(Code::kInvalid, "--" + std::string(flag) + " is not supported with --tree");
  std::vector<Json> all(array_at(images, {}).begin(), array_at(images, {}).end());
  std::ranges::stable_sort(all, std::greater<>(),
                           [](const Json& image) { return number_at(image, {"Created"}); });
  std::vector<Row> rows = {{"IMAGE", {}}};
  for (size_t i = 0; i < std::size(kColumns); ++i) rows[0].cells[i] = kColumns[i].heading;
  for (const auto& image : all)
    if (s.args.on("all") || !names_of(image).empty() || !array_at(image, {"RepoDigests"}).empty())
      add_image(rows, image);
  size_t width = 0;
  for (const Row& row : rows) width = std::max(width, screen_width(row.name));
  std::string text;
  for (const Row& row : rows) text += in_columns(row, width);
  const bool is_terminal = ::isatty(1);
  if (is_terminal) text += "U: in use by a container\n";
  std::fputs((is_terminal ? harmless(text) : text).c_str(), stdout);
  return 0;
}

}  // namespace panal::cli
