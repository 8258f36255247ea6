// Implements `images --tree`, which lists each image with its platforms, their disk usage and whether
// containers use them. If the daemon reports no manifests, an image has no platform rows.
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
  std::array<std::string, 4> cells;  // ID, disk usage, content size, and "U" if in use
};

struct ColumnLayout {
  std::string_view heading;
  size_t width;
  bool align_right;
};
constexpr ColumnLayout kColumns[] = {
    {"ID", 12, false}, {"DISK USAGE", 10, true}, {"CONTENT SIZE", 12, true}, {"EXTRA", 5, false}};

std::array<std::string, 4> make_cells(std::string_view id, int64_t size, int64_t content, bool is_used) {
  return {short_id(id), format_size(static_cast<double>(size), /*digits=*/3),
          format_size(static_cast<double>(content), /*digits=*/3), is_used ? "U" : ""};
}

// Returns the image's tags, longest first. The last tag shares its row with the other columns.
std::vector<std::string> sorted_tags(const client::ImageSummary& image) {
  std::vector<std::string> out = image.tags;
  std::erase(out, "<none>:<none>");
  std::ranges::stable_sort(out, std::greater<>(), &std::string::size);
  return out;
}

// Appends a row for each tag of the image, followed by a row for each platform. The escaped characters draw
// the branches of the tree; U+2514 is the corner for the last one.
void add_image(std::vector<Row>& rows, const client::ImageSummary& image) {
  std::vector<Row> platform_rows;
  int64_t content = 0;
  bool is_used = image.container_count > 0;
  for (const client::ImageManifest& manifest : image.manifests) {
    content += manifest.content_bytes;
    // An attestation adds to the content size but gets no row.
    if (!manifest.is_image) continue;
    is_used |= manifest.has_containers;
    platform_rows.push_back(
        {"\u251c\u2500 " + manifest.platform.to_string(),
         make_cells(manifest.id, manifest.total_bytes, manifest.content_bytes, manifest.has_containers)});
  }
  if (!platform_rows.empty())
    platform_rows.back().name.replace(0, std::string_view("\u251c").size(), "\u2514");
  std::vector<std::string> names = sorted_tags(image);
  if (names.empty()) names.emplace_back("<untagged>");
  for (std::string& name : names) rows.push_back({std::move(name), {}});
  rows.back().cells = make_cells(image.id, image.size_bytes, content, is_used);
  rows.insert(rows.end(), platform_rows.begin(), platform_rows.end());
}

std::string format_row(const Row& row, size_t name_width) {
  std::string line = row.name + std::string(name_width - display_width(row.name), ' ');
  for (size_t i = 0; i < std::size(kColumns); ++i) {
    const std::string padding(kColumns[i].width - std::min(kColumns[i].width, display_width(row.cells[i])),
                              ' ');
    line += "   " + (kColumns[i].align_right ? padding + row.cells[i] : row.cells[i] + padding);
  }
  line.erase(line.find_last_not_of(' ') + 1);
  return line + "\n";
}

}  // namespace

Result<int> show_image_tree(const Session& session, std::vector<client::ImageSummary> images) {
  for (const char* flag : {"quiet", "no-trunc", "digests", "format"})
    if (session.args.has(flag))
      return fail(Code::kInvalid, "--" + std::string(flag) + " is not supported with --tree");
  std::ranges::stable_sort(images, std::greater<>(), &client::ImageSummary::created);
  std::vector<Row> rows = {{"IMAGE", {}}};
  for (size_t i = 0; i < std::size(kColumns); ++i) rows[0].cells[i] = kColumns[i].heading;
  for (const auto& image : images)
    // An image with neither a tag nor a digest is dangling, and is shown only with --all.
    if (session.args.get_bool("all") || !sorted_tags(image).empty() || !image.digests.empty())
      add_image(rows, image);
  size_t width = 0;
  for (const Row& row : rows) width = std::max(width, display_width(row.name));
  std::string text;
  for (const Row& row : rows) text += format_row(row, width);
  const bool is_terminal = ::isatty(1);
  if (is_terminal) text += "U: in use by a container\n";
  std::fputs((is_terminal ? escape_control_characters(text) : text).c_str(), stdout);
  return 0;
}

}  // namespace panal::cli
