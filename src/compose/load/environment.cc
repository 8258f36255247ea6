#include <algorithm>

#include "compose/load/discovery.h"
#include "compose/load/env_file.h"
#include "compose/load/finalize.h"
#include "compose/spec/map_index.h"
#include "compose/spec/scalars.h"

namespace panal::compose {
namespace {

class Environment {
 public:
  Environment(const Surrounding& around, const ReadFile& read, Sources& sources)
      : around_(around), variables_(around.variables), read_(read), sources_(sources) {}

  Result<> fill_variables(YamlNode& service) {
    YamlNode own = service.find("environment") ? *service.find("environment") : YamlNode::map(service.mark);
    take_values(own);
    YamlNode all = YamlNode::map(service.mark);
    if (const YamlNode* files = service.find("env_file"); files && !around_.keeps_env_files) {
      Variables from_files;
      for (const YamlNode& file : files->items) TRYV(add_file(from_files, file, own));
      all = as_map(std::move(from_files), files->mark);
      take_values(all);
      service.erase("env_file");
    }
    put_over(all, std::move(own));
    service.erase("environment");
    if (!all.entries.empty()) service.at("environment") = std::move(all);
    return {};
  }

  // The paths stay: Docker Compose counts them in a service's hash.
  Result<> fill_labels(YamlNode& service) {
    const YamlNode* files = service.find("label_file");
    if (!files) return {};
    Variables from_files;
    for (const YamlNode& file : files->items) {
      TRY(const auto text, read_file(file.text, file.mark, Presence::kRequired));
      TRYV(add_lines(from_files, env_lines(text, lookup_in(variables_, sources_), from_files), file.text,
                     file.mark));
    }
    YamlNode all = as_map(std::move(from_files), service.mark);
    if (const YamlNode* labels = service.find("labels")) put_over(all, *labels);
    service.at("labels") = std::move(all);
    return {};
  }

  // A name without a value takes the value from the client's environment; if that has none, the name unsets
  // the image's variable. In a stack, an empty value is treated like none.
  void take_values(YamlNode& pairs) const {
    for (YamlEntry& entry : pairs.entries) {
      const bool is_unset = entry.value.is_null() || (is_stack() && entry.value.text.empty());
      if (!is_unset || !entry.value.tag.empty()) continue;
      if (const auto there = variables_.find(entry.key); there != variables_.end())
        entry.value = YamlNode::of(there->second, entry.mark);
    }
  }

 private:
  enum class Presence { kRequired, kOptional };

  bool is_stack() const { return around_.dialect == Dialect::kStack; }

  static YamlNode as_map(Variables variables, const YamlMark& mark) {
    YamlNode out = YamlNode::map(mark);
    for (auto& [name, value] : variables)
      out.entries.push_back({name, mark, YamlNode::of(std::move(value), mark)});
    return out;
  }

  static void put_over(YamlNode& base, YamlNode over) {
    MapIndex index(base);
    for (YamlEntry& entry : over.entries) index.at(entry.key) = std::move(entry.value);
    std::ranges::sort(base.entries, {}, &YamlEntry::key);
  }

  Result<> add_file(Variables& from_files, const YamlNode& file, YamlNode& own) {
    const std::string path = file.text_of("path");
    const std::string format = file.text_of("format");
    if (!format.empty() && format != "raw")
      return sources_.bad(file.mark, "env_file: unsupported env_file format \"" + format +
                                         "\"; use \"raw\" or omit the format");
    const Presence presence = file.text_of("required") == "false" ? Presence::kOptional : Presence::kRequired;
    TRY(const std::string text, read_file(path, file.mark, presence));
    MapIndex own_index(own);
    Lookup outside = lookup_in(variables_, sources_);
    outside.value = [&, shell = outside.value](const std::string& name) -> std::optional<std::string> {
      if (auto value = shell(name)) return value;
      const YamlNode* there = own_index.find(name);
      return there && there->is_text() ? std::optional(there->text) : std::nullopt;
    };
    if (format.empty()) return add_lines(from_files, env_lines(text, outside, from_files), path, file.mark);
    auto lines = raw_env_lines(text, is_stack() ? lookup_in(variables_, sources_) : outside);
    if (!lines && is_stack()) {
      sources_.warn(path + " is parsed by Compose's rules, because docker stack deploy would reject it: " +
                    lines.error().message);
      lines = env_lines(text, outside, from_files);
    }
    return add_lines(from_files, std::move(lines), path, file.mark);
  }

  Result<> add_lines(Variables& out, Result<std::vector<EnvLine>> lines, const std::string& path,
                     const YamlMark& mark) {
    if (!lines) return sources_.bad(mark, "failed to read " + path + ": " + lines.error().message);
    for (EnvLine& line : *lines) {
      TRYV(sources_.charge(mark, sizeof(YamlEntry) + line.name.size() + line.value.size()));
      out[line.name] = std::move(line.value);
    }
    return {};
  }

  Result<std::string> read_file(const std::string& given, const YamlMark& mark, Presence presence) const {
    const auto home = variables_.find("HOME");
    const std::string path = whole_path(around_.folder, given, home == variables_.end() ? "/" : home->second);
    auto text = read_lines(read_, path);
    if (text) return text;
    if (text.error().code != Code::kNotFound) return sources_.bad(mark, text.error().message);
    if (presence == Presence::kOptional) return "";
    return sources_.bad(mark,
                        "env file " + path + " not found: stat " + path + ": no such file or directory");
  }

  const Surrounding& around_;
  const Variables& variables_;
  const ReadFile& read_;
  Sources& sources_;
};

}  // namespace

Result<> fill_environment(YamlNode& model, const Surrounding& around, const ReadFile& read,
                          Sources& sources) {
  YamlNode* services = model.find("services");
  if (!services) return {};
  Environment environment(around, read, sources);
  for (YamlEntry& entry : services->entries) {
    TRYV(environment.fill_variables(entry.value));
    TRYV(environment.fill_labels(entry.value));
    YamlNode* build = entry.value.find("build");
    YamlNode* args = build ? build->find("args") : nullptr;
    if (!args) continue;
    environment.take_values(*args);
    std::erase_if(args->entries, [](const YamlEntry& arg) { return arg.value.is_null(); });
  }
  return {};
}

Result<> fill_stack_environment(YamlNode& document, const Surrounding& around, const ReadFile& read,
                                Sources& sources) {
  YamlNode* services = document.find("services");
  if (!services) return {};
  Environment environment(around, read, sources);
  for (YamlEntry& entry : services->entries) {
    const auto has_tag = [&](std::string_view field) {
      const YamlNode* value = entry.value.find(field);
      return value && !value->tag.empty();
    };
    // Profiles and tags decide whether a file is needed at all, so these services are resolved after the
    // merge.
    if (entry.value.find("profiles") || has_tag("environment") || has_tag("env_file")) continue;
    TRYV(environment.fill_variables(entry.value));
  }
  return {};
}

}  // namespace panal::compose
