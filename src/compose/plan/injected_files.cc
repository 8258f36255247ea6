// Collects the secrets and configs that the client copies into a container, and writes them as a tar archive.
#include <fmt/core.h>

#include <algorithm>
#include <charconv>

#include "compose/plan/requests.h"

namespace panal::compose {
namespace {

constexpr size_t kTarBlockBytes = 512;
constexpr size_t kTarNameBytes = 100;  // size of the name field in a header

uint32_t parse_unsigned(const std::string& text, int base, uint32_t fallback) {
  uint32_t out = fallback;
  std::from_chars(text.data(), text.data() + text.size(), out, base);
  return out;
}

void put_field(std::string& header, size_t pos, const std::string& text) {
  header.replace(pos, text.size(), text);
}

// Returns a ustar header. Its numeric fields are octal text at fixed offsets.
std::string tar_header(const InjectedFile& file, const std::string& name, size_t size, char kind) {
  std::string out(kTarBlockBytes, '\0');
  put_field(out, 0, name);
  put_field(out, 100, fmt::format("{:07o}", file.mode));
  put_field(out, 108, fmt::format("{:07o}", file.uid & 07777777));
  put_field(out, 116, fmt::format("{:07o}", file.gid & 07777777));
  put_field(out, 124, fmt::format("{:011o}", size));
  put_field(out, 136, fmt::format("{:011o}", std::max<int64_t>(0, file.mtime)));
  put_field(out, 148, std::string(8, ' '));
  out[156] = kind;
  put_field(out, 257, std::string("ustar\00000", 8));
  unsigned sum = 0;
  for (const unsigned char c : out) sum += c;
  put_field(out, 148, fmt::format("{:06o}", sum) + std::string("\0 ", 2));
  return out;
}

void append_tar_entry(std::string& archive, const std::string& header, std::string_view content) {
  archive += header;
  archive += content;
  archive.resize((archive.size() + kTarBlockBytes - 1) / kTarBlockBytes * kTarBlockBytes);
}

}  // namespace

Result<std::vector<InjectedFile>> injected_files(const Project& project, const YamlNode& service) {
  std::vector<InjectedFile> out;
  for (const std::string_view section : {"secrets", "configs"}) {
    const YamlNode* references = service.find(section);
    if (!references) continue;
    for (const YamlNode& reference : references->items) {
      const std::string source = reference.text_of("source");
      const YamlNode* definition = project.section(section).find(source);
      if (!definition || (!definition->find("environment") && !definition->find("content"))) continue;
      InjectedFile file;
      file.content = definition->text_of("content");
      if (const YamlNode* name = definition->find("environment")) {
        const auto value = project.variables.find(name->text);
        if (value == project.variables.end())
          return fail(Code::kInvalid, "environment variable \"" + name->text + "\" required by " +
                                          std::string(section.substr(0, section.size() - 1)) + " \"" +
                                          source + "\" is not set");
        file.content = value->second;
      }
      file.path = reference.find("target") ? reference.text_of("target") : source;
      if (!file.path.starts_with('/')) file.path = (section == "secrets" ? "/run/secrets/" : "/") + file.path;
      file.mode = parse_unsigned(reference.text_of("mode"), 8, 0444);
      file.uid = parse_unsigned(reference.text_of("uid"), 10, 0);
      file.gid = parse_unsigned(reference.text_of("gid"), 10, 0);
      out.push_back(std::move(file));
    }
  }
  if (!out.empty() && service.text_of("read_only") == "true")
    return fail(Code::kInvalid,
                "cannot create " + out[0].path +
                    " in a read_only container: define the secret or config with \"file\" instead");
  return out;
}

std::string make_tar_archive(const std::vector<InjectedFile>& files) {
  std::string out;
  for (const InjectedFile& file : files) {
    const std::string name = file.path.substr(1);
    // As in GNU tar, a long name is stored in an extra entry before the file.
    if (name.size() > kTarNameBytes)
      append_tar_entry(out, tar_header(file, "././@LongLink", name.size() + 1, 'L'), name + '\0');
    append_tar_entry(out, tar_header(file, name.substr(0, kTarNameBytes), file.content.size(), '0'),
                     file.content);
  }
  return out + std::string(2 * kTarBlockBytes, '\0');
}

}  // namespace panal::compose
