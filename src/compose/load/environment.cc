// Resolves the `environment`, `env_file`, `label_file` and `build.args` fields of services into plain maps.
#include <algorithm>

#include "compose/load/discovery.h"
#include "compose/load/env_file.h"
#include "compose/load/finalize.h"
#include "compose/spec/map_index.h"
#include "compose/spec/scalars.h"

namespace panal::compose {
namespace {

class EnvironmentResolver {
 public:
  EnvironmentResolver(const EnvContext& context, const ReadFile& read, SourceFiles& sources)
      : context_(context), variables_(context.variables), read_(read), sources_(sources) {}

  // Merges the service's env files into `environment`, whose own entries take precedence.
  Result<> resolve_variables(const std::string& name, YamlNode& service) {
    const bool reads_files = !context_.env_file_services || context_.env_file_services->contains(name);
    YamlNode declared =
        service.find("environment") ? *service.find("environment") : YamlNode::map(service.mark);
    inherit_values(declared);
    YamlNode merged = YamlNode::map(service.mark);
    if (const YamlNode* files = service.find("env_file"); files && reads_files) {
      Variables from_files;
      for (const YamlNode& file : files->items) TRYV(add_file(from_files, file, declared));
      merged = to_yaml_map(std::move(from_files), files->mark);
      inherit_values(merged);
      service.erase("env_file");
    }
    overlay_map(merged, std::move(declared));
    service.erase("environment");
    if (!merged.entries.empty()) service.at("environment") = std::move(merged);
    return {};
  }

  // Merges the service's label files into `labels`, whose own entries take precedence. The `label_file` field
  // stays in the model, because Docker Compose includes it in the config hash.
  Result<> resolve_labels(YamlNode& service) {
    const YamlNode* files = service.find("label_file");
    if (!files) return {};
    Variables from_files;
    for (const YamlNode& file : files->items) {
      TRY(const auto text, read_file(file.text, file.mark, Presence::kRequired));
      TRYV(add_entries(from_files, parse_env_file(text, make_lookup(variables_, sources_), from_files),
                       file.text, file.mark));
    }
    YamlNode merged = to_yaml_map(std::move(from_files), service.mark);
    if (const YamlNode* labels = service.find("labels")) overlay_map(merged, *labels);
    service.at("labels") = std::move(merged);
    return {};
  }

  // Gives each name without a value the value from the client's environment. If that has none, the name stays
  // without a value, which unsets the image's variable. In a stack, an empty value is treated like none.
  void inherit_values(YamlNode& pairs) const {
    for (YamlEntry& entry : pairs.entries) {
      const bool is_unset = entry.value.is_null() || (is_stack() && entry.value.text.empty());
      // A null with a tag is `!reset` or `!override`, which the merge has yet to apply.
      if (!is_unset || !entry.value.tag.empty()) continue;
      if (const auto found = variables_.find(entry.key); found != variables_.end())
        entry.value = YamlNode::string(found->second, entry.mark);
    }
  }

 private:
  enum class Presence { kRequired, kOptional };

  bool is_stack() const { return context_.dialect == Dialect::kStack; }

  static YamlNode to_yaml_map(Variables variables, const YamlMark& mark) {
    YamlNode out = YamlNode::map(mark);
    for (auto& [name, value] : variables)
      out.entries.push_back({name, mark, YamlNode::string(std::move(value), mark)});
    return out;
  }

  // Sets the entries of `overlay` in `base`, replacing those with the same key, and sorts `base` by key.
  static void overlay_map(YamlNode& base, YamlNode overlay) {
    MapIndex index(base);
    for (YamlEntry& entry : overlay.entries) index.at(entry.key) = std::move(entry.value);
    std::ranges::sort(base.entries, {}, &YamlEntry::key);
  }

  // Parses one `env_file` entry into `from_files`. The file can refer to the client's variables and to
  // `declared`, the service's `environment`.
  Result<> add_file(Variables& from_files, const YamlNode& file, YamlNode& declared) {
    const std::string path = file.text_of("path");
    const std::string format = file.text_of("format");
    if (!format.empty() && format != "raw")
      return sources_.invalid(file.mark, "env_file: unsupported env_file format \"" + format +
                                             "\"; use \"raw\" or omit the format");
    const Presence presence = file.text_of("required") == "false" ? Presence::kOptional : Presence::kRequired;
    TRY(const std::string text, read_file(path, file.mark, presence));
    MapIndex declared_index(declared);
    VariableLookup outer = make_lookup(variables_, sources_);
    outer.value = [&, outer_value = outer.value](const std::string& name) -> std::optional<std::string> {
      if (auto value = outer_value(name)) return value;
      const YamlNode* found = declared_index.find(name);
      return found && found->is_string() ? std::optional(found->text) : std::nullopt;
    };
    if (format.empty())
      return add_entries(from_files, parse_env_file(text, outer, from_files), path, file.mark);
    // The raw format is the syntax of `docker run --env-file`. The normalizer also selects it for a stack's
    // env files, because `docker stack deploy` reads them that way.
    auto lines = parse_raw_env_file(text, is_stack() ? make_lookup(variables_, sources_) : outer);
    if (!lines && is_stack()) {
      sources_.warn(path + " is parsed by Compose's rules, because docker stack deploy would reject it: " +
                    lines.error().message);
      lines = parse_env_file(text, outer, from_files);
    }
    return add_entries(from_files, std::move(lines), path, file.mark);
  }

  // Stores the parsed entries of the file at `path` in `out`, and counts them toward the project's memory
  // limit. A parse error is reported at `mark`.
  Result<> add_entries(Variables& out, Result<std::vector<EnvEntry>> lines, const std::string& path,
                       const YamlMark& mark) {
    if (!lines) return sources_.invalid(mark, "failed to read " + path + ": " + lines.error().message);
    for (EnvEntry& line : *lines) {
      TRYV(sources_.charge(mark, sizeof(YamlEntry) + line.name.size() + line.value.size()));
      out[line.name] = std::move(line.value);
    }
    return {};
  }

  // Reads an env file or a label file. A missing optional file counts as empty.
  Result<std::string> read_file(const std::string& written_path, const YamlMark& mark,
                                Presence presence) const {
    TRY(const std::string path, sources_.resolve(mark, context_.dir, written_path, home_dir_of(variables_)));
    auto text = read_normalized_text(read_, path);
    if (text) return text;
    if (text.error().code != Code::kNotFound) return sources_.invalid(mark, text.error().message);
    if (presence == Presence::kOptional) return "";
    return sources_.invalid(mark,
                            "env file " + path + " not found: stat " + path + ": no such file or directory");
  }

  const EnvContext& context_;
  const Variables& variables_;
  const ReadFile& read_;
  SourceFiles& sources_;
};

}  // namespace

Result<> resolve_environment(YamlNode& model, const EnvContext& context, const ReadFile& read,
                             SourceFiles& sources) {
  YamlNode* services = model.find("services");
  if (!services) return {};
  EnvironmentResolver environment(context, read, sources);
  for (YamlEntry& entry : services->entries) {
    TRYV(environment.resolve_variables(entry.key, entry.value));
    TRYV(environment.resolve_labels(entry.value));
    YamlNode* build = entry.value.find("build");
    YamlNode* args = build ? build->find("args") : nullptr;
    if (!args) continue;
    environment.inherit_values(*args);
    // A build argument that still has no value is dropped, so that the Dockerfile's default applies.
    std::erase_if(args->entries, [](const YamlEntry& arg) { return arg.value.is_null(); });
  }
  return {};
}

Result<> resolve_stack_environment(YamlNode& document, const EnvContext& context, const ReadFile& read,
                                   SourceFiles& sources) {
  YamlNode* services = document.find("services");
  if (!services) return {};
  EnvironmentResolver environment(context, read, sources);
  for (YamlEntry& entry : services->entries) {
    const auto has_tag = [&](std::string_view field) {
      const YamlNode* value = entry.value.find(field);
      return value && !value->tag.empty();
    };
    // Profiles and tags decide whether a file is needed at all, so these services are resolved after the
    // merge.
    if (entry.value.find("profiles") || has_tag("environment") || has_tag("env_file")) continue;
    TRYV(environment.resolve_variables(entry.key, entry.value));
  }
  return {};
}

}  // namespace panal::compose
