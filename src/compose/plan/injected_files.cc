// Collects the secrets and configs that the client copies into a container.
#include <fmt/core.h>

#include <charconv>

#include "compose/plan/requests.h"

namespace panal::compose {
namespace {

uint32_t parse_unsigned(const std::string& text, int base, uint32_t fallback) {
  uint32_t out = fallback;
  std::from_chars(text.data(), text.data() + text.size(), out, base);
  return out;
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
      // A secret or config with a `file` is bind-mounted instead.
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
      file.mode = parse_unsigned(reference.text_of("mode"), /*base=*/8, /*fallback=*/0444);
      file.uid = parse_unsigned(reference.text_of("uid"), /*base=*/10, /*fallback=*/0);
      file.gid = parse_unsigned(reference.text_of("gid"), /*base=*/10, /*fallback=*/0);
      out.push_back(std::move(file));
    }
  }
  if (!out.empty() && service.text_of("read_only") == "true")
    return fail(Code::kInvalid,
                "cannot create " + out[0].path +
                    " in a read_only container: define the secret or config with \"file\" instead");
  return out;
}

}  // namespace panal::compose
