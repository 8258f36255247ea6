// Which variables a text wants: found by filling them in, once without values and once with those given.
#include <algorithm>

#include "base/text.h"
#include "compose/stack/upload.h"

namespace panal::compose {
namespace {

constexpr std::string_view kOfTheStack = "COMPOSE_PROJECT_NAME";

class Wanted {
 public:
  explicit Wanted(const Variables& values) : values_(values) {}

  void look_at(const YamlNode& document) {
    fill_in(document);
    for (const std::string_view section : {"secrets", "configs"}) {
      const YamlNode* all = document.find(section);
      if (!all) continue;
      for (const YamlEntry& entry : all->entries)
        if (const std::string name = entry.value.text_of("environment"); !name.empty())
          need(name).is_secret = section == "secrets";
    }
    const YamlNode* services = document.find("services");
    if (!services) return;
    for (const YamlEntry& service : services->entries)
      if (const YamlNode* own = service.value.find("environment")) take_names(*own);
  }

  std::vector<WantedVariable> done() {
    // "~" in a path is the same home, so a default is not enough.
    for (WantedVariable& one : all_)
      if (one.name == "HOME") need("HOME");
    return std::move(all_);
  }

 private:
  WantedVariable& note(const std::string& name) {
    const auto there = std::ranges::find(all_, name, &WantedVariable::name);
    if (there != all_.end()) return *there;
    return all_.emplace_back(WantedVariable{name, "", false, false});
  }
  WantedVariable& need(const std::string& name) {
    WantedVariable& one = note(name);
    one.fallback.reset();
    one.is_missing = !values_.contains(name);
    return one;
  }

  void fill_in(const YamlNode& node) {
    for (const YamlEntry& entry : node.entries) fill_in(entry.value);
    for (const YamlNode& item : node.items) fill_in(item);
    if (!node.is_text() || !node.text.contains('$')) return;
    Lookup plain;
    plain.has_literal_defaults = true;
    plain.value = [&](const std::string& name) -> std::optional<std::string> {
      if (name == kOfTheStack) return "";
      note(name);
      return std::nullopt;
    };
    plain.missing = [&](const std::string& name) { note(name).fallback.reset(); };
    plain.replaced = [&](const std::string& name, const std::string& word) {
      if (auto& known = note(name).fallback; known && known->empty()) known = word;
    };
    (void)with_variables(node.text, plain);
    // A value that is given may make others needless, or needed.
    Lookup given;
    given.has_literal_defaults = true;
    given.value = [&](const std::string& name) -> std::optional<std::string> {
      const auto there = values_.find(name);
      return there == values_.end() ? plain.value(name) : std::optional(there->second);
    };
    given.missing = [&](const std::string& name) { note(name).is_missing = true; };
    (void)with_variables(node.text, given);
  }

  // A name alone takes what the surroundings have; without that it stays unset.
  void take_names(const YamlNode& environment) {
    for (const YamlNode& item : environment.items)
      if (item.is_text() && !item.text.contains('=') && !item.text.contains('$')) note(item.text);
    for (const YamlEntry& entry : environment.entries)
      if (entry.value.is_null()) note(entry.key);
  }

  const Variables& values_;
  std::vector<WantedVariable> all_;
};

}  // namespace

std::vector<WantedVariable> wanted_variables(const SentFile& sent) {
  const auto documents = parse_yaml_tree(sent.text);
  if (!documents) return {};
  Wanted wanted(sent.values);
  for (const YamlNode& document : *documents) wanted.look_at(document);
  return wanted.done();
}

}  // namespace panal::compose
