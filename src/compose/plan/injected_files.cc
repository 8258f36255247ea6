#include <fmt/core.h>

#include <algorithm>
#include <charconv>

#include "compose/plan/requests.h"

namespace panal::compose {
namespace {

constexpr size_t kBlock = 512;
constexpr size_t kName = 100;  // what a header has room for

uint32_t whole(const std::string& text, int base, uint32_t otherwise) {
  uint32_t out = otherwise;
  std::from_chars(text.data(), text.data() + text.size(), out, base);
  return out;
}

void put(std::string& header, size_t at, const std::string& text) { header.replace(at, text.size(), text); }

// ustar: name, mode, owner, group, size, time, checksum, kind, each as octal text at its place.
std::string header_of(const PlacedFile& file, const std::string& name, size_t size, char kind) {
  std::string out(kBlock, '\0');
  put(out, 0, name);
  put(out, 100, fmt::format("{:07o}", file.mode));
  put(out, 108, fmt::format("{:07o}", file.user & 07777777));
  put(out, 116, fmt::format("{:07o}", file.group & 07777777));
  put(out, 124, fmt::format("{:011o}", size));
  put(out, 136, fmt::format("{:011o}", std::max<int64_t>(0, file.time)));
  put(out, 148, std::string(8, ' '));
  out[156] = kind;
  put(out, 257, std::string("ustar\00000", 8));
  unsigned sum = 0;
  for (const unsigned char c : out) sum += c;
  put(out, 148, fmt::format("{:06o}", sum) + std::string("\0 ", 2));
  return out;
}

void add(std::string& archive, const std::string& header, std::string_view content) {
  archive += header;
  archive += content;
  archive.resize((archive.size() + kBlock - 1) / kBlock * kBlock);
}

}  // namespace

Result<std::vector<PlacedFile>> placed_files(const Project& project, const YamlNode& service) {
  std::vector<PlacedFile> out;
  for (const std::string_view section : {"secrets", "configs"}) {
    const YamlNode* uses = service.find(section);
    if (!uses) continue;
    for (const YamlNode& use : uses->items) {
      const std::string source = use.text_of("source");
      const YamlNode* there = project.section(section).find(source);
      if (!there || (!there->find("environment") && !there->find("content"))) continue;
      PlacedFile file;
      file.content = there->text_of("content");
      if (const YamlNode* name = there->find("environment")) {
        const auto value = project.variables.find(name->text);
        if (value == project.variables.end())
          return fail(Code::kInvalid, "environment variable \"" + name->text + "\" required by " +
                                          std::string(section.substr(0, section.size() - 1)) + " \"" +
                                          source + "\" is not set");
        file.content = value->second;
      }
      file.path = use.find("target") ? use.text_of("target") : source;
      if (!file.path.starts_with('/')) file.path = (section == "secrets" ? "/run/secrets/" : "/") + file.path;
      file.mode = whole(use.text_of("mode"), 8, 0444);
      file.user = whole(use.text_of("uid"), 10, 0);
      file.group = whole(use.text_of("gid"), 10, 0);
      out.push_back(std::move(file));
    }
  }
  if (!out.empty() && service.text_of("read_only") == "true")
    return fail(Code::kInvalid,
                "cannot create " + out[0].path +
                    " in a read_only container: define the secret or config with \"file\" instead");
  return out;
}

std::string archive_of(const std::vector<PlacedFile>& files) {
  std::string out;
  for (const PlacedFile& file : files) {
    const std::string name = file.path.substr(1);
    // A longer one stands in an entry of its own before, as GNU tar has it.
    if (name.size() > kName) add(out, header_of(file, "././@LongLink", name.size() + 1, 'L'), name + '\0');
    add(out, header_of(file, name.substr(0, kName), file.content.size(), '0'), file.content);
  }
  return out + std::string(2 * kBlock, '\0');
}

}  // namespace panal::compose
