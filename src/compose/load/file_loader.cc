#include "compose/load/file_loader.h"

#include <algorithm>

#include "base/path.h"
#include "base/text.h"
#include "compose/load/discovery.h"
#include "compose/load/finalize.h"
#include "compose/normalize/merge.h"
#include "compose/normalize/spelling.h"
#include "compose/spec/map_index.h"
#include "compose/spec/scalars.h"

namespace panal::compose {
namespace {

constexpr size_t kMaxNestingDepth = 50;  // for chains of `include` or `extends`

// Interpolates all values below `node`, but no keys. `path` is the node's dotted path for error messages.
// Each result is charged against the limit on how far the files may expand.
Result<> interpolate_tree(YamlNode& node, const std::string& path, const VariableLookup& lookup,
                          SourceFiles& sources) {
  const auto child_path = [&](const std::string& name) { return path.empty() ? name : path + "." + name; };
  for (YamlEntry& entry : node.entries)
    TRYV(interpolate_tree(entry.value, child_path(entry.key), lookup, sources));
  for (size_t i = 0; i < node.items.size(); ++i)
    TRYV(interpolate_tree(node.items[i], child_path(std::to_string(i)), lookup, sources));
  if (!node.is_string() || node.text.find('$') == std::string::npos) return {};
  auto text = interpolate(node.text, lookup);
  if (text) {
    node.text = std::move(*text);
    return sources.charge(node.mark, node.text.size());
  }
  // kInvalid is a syntax error. The other errors are a missing required variable and the size limit.
  if (text.error().code != Code::kInvalid)
    return sources.invalid(node.mark, "error while interpolating " + path + ": " + text.error().message);
  return sources.invalid(node.mark, "invalid interpolation format for " + path +
                                        ".\nYou may need to escape any $ with another $.\n" +
                                        text.error().message);
}

// Gives the bare names in an included file's `environment` lists their values, while the variables of its env
// files are known. As in Docker Compose, a name in a map sees only the variables of the whole project.
void resolve_listed_variables(YamlNode& document, const Variables& variables) {
  YamlNode* services = document.find("services");
  if (!services) return;
  for (YamlEntry& service : services->entries) {
    YamlNode* environment = service.value.find("environment");
    if (!environment) continue;
    for (YamlNode& item : environment->items) {
      const auto value = variables.find(item.text);
      if (item.is_string() && value != variables.end()) item.text += "=" + value->second;
    }
  }
}

// Records the variables that the secrets and configs of an included model take their content from.
void record_included_values(const YamlNode& model, const LoadScope& scope) {
  for (const std::string_view section : {"secrets", "configs"}) {
    for (const YamlEntry& entry : field_or_empty(model, section).entries) {
      const auto value = scope.variables.find(entry.value.text_of("environment"));
      if (value != scope.variables.end())
        scope.included_values->emplace(included_value_key(section, entry.key, entry.value), value->second);
    }
  }
}

// Moves the resources that `section` also defines out of `included`, and merges its own over them, as Compose
// 5 does. That ignores a tag on a whole resource. In an x- section, the including file's entry wins.
void merge_over_included(YamlEntry& section, YamlNode& included) {
  const Field* field = find_field(kFileSchema, section.key);
  for (YamlEntry& entry : section.value.entries) {
    YamlNode* base = included.find(entry.key);
    // Merging identical copies would repeat list items.
    if (field && base && base->is_map() && !has_same_content(*base, entry.value)) {
      merge_object(*base, std::move(entry.value), field->fields);
      entry.value = std::move(*base);
    }
    included.erase(entry.key);
  }
}

class FileLoader {
 public:
  FileLoader(const LoadScope& scope, const ReadFile& read, SourceFiles& sources,
             std::vector<std::string> include_chain)
      : scope_(scope), read_(read), sources_(sources), include_chain_(std::move(include_chain)) {}

  Result<YamlNode> load(const std::vector<std::string>& paths) {
    YamlNode model = YamlNode::map();
    bool is_empty = true;
    for (const std::string& path : paths) {
      TRY(std::vector<YamlNode> documents, parse_file(path));
      is_empty = is_empty && documents.empty();
      for (YamlNode& document : documents) {
        TRYV(normalize_document(document, scope_.dir));
        TRYV(resolve_all_extends(document, model, path));
        TRYV(resolve_includes(document, path));
        TRYV(merge(model, std::move(document)));
      }
    }
    // An included file may be empty.
    if (is_empty && include_chain_.empty())
      return fail(Code::kInvalid, sources_.path_of(0) + ": empty compose file");
    return model;
  }

 private:
  bool is_stack() const { return scope_.dialect == Dialect::kStack; }

  // Merges a normalized document over `model`, by the rules of the scope's dialect.
  Result<> merge(YamlNode& model, YamlNode document) {
    if (!is_stack()) return merge_by_compose_rules(model, std::move(document), scope_.dir);
    // `docker stack deploy` resolves each file's environment before the merge, so a later `env_file`
    // overrides an earlier `environment`.
    const EnvContext env_context{scope_.variables, scope_.dir, std::nullopt, scope_.dialect};
    if (!scope_.skip_interpolation) TRYV(resolve_stack_environment(document, env_context, read_, sources_));
    merge_stack_files(model, std::move(document));
    return {};
  }

  Result<> merge_by_compose_rules(YamlNode& model, YamlNode document, const std::string& dir) {
    merge_object(model, std::move(document), kFileSchema);
    if (scope_.merge_rules != MergeRules::kCompose5) return {};
    // Compose 5 compares the next file with the long syntax of this model, from which it has dropped the
    // replaced items.
    expand_spellings(model);
    return normalize_object(model, kFileSchema, "", partial_context(dir), sources_);
  }

  // Makes the written paths of an extended or included file in `dir` relative to the scope's directory; see
  // normalize/spelling.h. Compose does this before it looks for repeated items. Stacks do not, and neither
  // did Panal up to 0.6.1, whose config hashes kPanal06 reproduces.
  void rebase_written_paths(YamlNode& model, const std::string& dir) const {
    if (is_stack() || scope_.merge_rules == MergeRules::kPanal06) return;
    rebase_spellings(model, dir, scope_.dir, home_dir_of(scope_.variables));
  }

  // Returns the settings for normalizing a file in `dir` that is not merged yet.
  NormalizeContext partial_context(const std::string& dir) const {
    return {.base_dir = dir,
            .home_dir = home_dir_of(scope_.variables),
            .skip_interpolation = scope_.skip_interpolation,
            .skip_path_resolution = scope_.skip_path_resolution && dir == scope_.dir,
            .dialect = scope_.dialect,
            .merge_rules = scope_.merge_rules,
            .is_partial = true};
  }

  // Registers the file with `sources_` and returns its YAML documents, without the empty ones.
  Result<std::vector<YamlNode>> parse_file(const std::string& path) {
    auto text = read_utf8_text(read_, path);
    if (!text) {
      if (text.error().code != Code::kNotFound) return fail(text.error());
      return fail(Code::kNotFound, "open " + path + ": no such file or directory");
    }
    const int file = sources_.add(path == "-" ? "(standard input)" : path);
    auto documents = parse_yaml_tree(*text, file);
    if (!documents) return fail(Code::kInvalid, sources_.path_of(file) + ":" + documents.error().message);
    std::erase_if(*documents, [](const YamlNode& document) { return document.is_null(); });
    // Files that are reached through `extends` and `include` can be loaded any number of times, so they count
    // toward the expansion limit.
    if (!include_chain_.empty() || extended_file_dirs_.contains(path)) {
      for (const YamlNode& document : *documents) TRYV(sources_.charge(document.mark, document));
    }
    return documents;
  }

  // Interpolates and normalizes one document whose relative paths start at `dir`, and removes its `version`.
  Result<> normalize_document(YamlNode& document, const std::string& dir) {
    VariableLookup lookup = make_lookup(scope_.variables, sources_);
    lookup.has_literal_defaults = is_stack();
    if (!scope_.skip_interpolation) TRYV(interpolate_tree(document, "", lookup, sources_));
    if (!scope_.skip_interpolation && !include_chain_.empty())
      resolve_listed_variables(document, scope_.variables);
    NormalizeContext paths = partial_context(dir);
    // Only Compose 5 compares list items by the way that they are written.
    paths.records_spellings = scope_.merge_rules == MergeRules::kCompose5;
    TRYV(normalize_object(document, kFileSchema, "", paths, sources_));
    // Only Compose calls `version` obsolete. It is a normal part of a stack file.
    if (document.find("version") && !is_stack() && !scope_.describes_stack)
      sources_.warn(
          sources_.path_of(document.mark.file) +
          ": the attribute `version` is obsolete, it will be ignored, please remove it to avoid potential "
          "confusion");
    document.erase("version");
    return {};
  }

  // Resolves `extends` in each service of `document`, which was read from `path`. `earlier` is the merged
  // model of the documents before it.
  Result<> resolve_all_extends(YamlNode& document, const YamlNode& earlier, const std::string& path) {
    YamlNode* services = document.find("services");
    const auto extends = [](const YamlEntry& entry) { return entry.value.find("extends") != nullptr; };
    if (!services || std::ranges::none_of(services->entries, extends)) return {};
    // Bases are looked up in a copy, so that the result does not depend on the order of the services.
    const YamlNode unextended = *services;
    for (YamlEntry& entry : services->entries) {
      if (!extends(entry)) continue;
      TRY(entry.value, resolve_extends(entry.key, unextended, earlier.find("services"), path, {}));
    }
    return {};
  }

  // Returns the service merged over the chain of services that it extends. If `services` lacks the name, the
  // function looks in `earlier`, the services of the files before this one.
  Result<YamlNode> resolve_extends(const std::string& name, const YamlNode& services, const YamlNode* earlier,
                                   const std::string& path, std::vector<std::string> chain) {
    const YamlNode* found = find_sorted(services, name);
    if (!found && earlier) found = earlier->find(name);
    if (!found) return fail(Code::kNotFound, "service \"" + name + "\" not found in " + path);
    YamlNode service = *found;
    const std::string step = name + " in " + path;
    const bool is_cycle = std::ranges::find(chain, step) != chain.end() || chain.size() > kMaxNestingDepth;
    chain.push_back(step);
    if (is_cycle)
      return sources_.invalid(service.mark, "circular reference with extends: " + join(chain, " -> "));
    const YamlNode* extends = service.find("extends");
    if (!extends || extends->tag == "!reset") return service;
    const YamlMark mark = extends->mark;
    const std::string file = extends->text_of("file");
    const std::string base_name = extends->text_of("service");
    service.erase("extends");
    TRY(const std::string base_path,
        sources_.resolve(mark, base_dir_of(path), file, home_dir_of(scope_.variables)));
    auto base = file.empty() ? resolve_extends(base_name, services, earlier, path, chain)
                             : resolve_extends_from_file(base_path, base_name, chain);
    // A missing file or base service is reported at the position of `extends`.
    if (!base && base.error().code == Code::kNotFound)
      return sources_.invalid(mark, "services." + name + ".extends: " + base.error().message);
    if (!base) return fail(base.error());
    TRYV(sources_.charge(mark, *base));
    // The base's `!reset` and `!override` tags are consumed here, so that the extending service does not
    // inherit them.
    drop_resets(*base);
    if (base->is_null()) *base = YamlNode::map(mark);
    merge_object(*base, std::move(service), kServiceSchema);
    return std::move(*base);
  }

  // Relative paths in the project's own files start at the project directory. Those in an extended file start
  // at that file's directory.
  std::string base_dir_of(const std::string& path) const {
    const auto found = extended_file_dirs_.find(path);
    return found == extended_file_dirs_.end() ? scope_.dir : found->second;
  }

  Result<YamlNode> resolve_extends_from_file(const std::string& path, const std::string& name,
                                             const std::vector<std::string>& chain) {
    if (!extended_files_.contains(path)) {
      TRY(YamlNode services, load_services(path));
      extended_files_.emplace(path, std::move(services));
    }
    return resolve_extends(name, extended_files_.at(path), /*earlier=*/nullptr, path, chain);
  }

  // Loads the `services` section of a file that `extends` names. Their own `extends` are not resolved yet.
  Result<YamlNode> load_services(const std::string& path) {
    extended_file_dirs_[path] = parent_dir(path);
    TRY(std::vector<YamlNode> documents, parse_file(path));
    YamlNode model = YamlNode::map();
    for (YamlNode& document : documents) {
      TRYV(normalize_document(document, parent_dir(path)));
      TRYV(merge_by_compose_rules(model, std::move(document), parent_dir(path)));
    }
    rebase_written_paths(model, parent_dir(path));
    return std::move(model.at("services"));
  }

  // Loads the files in `include` and merges them into `document`, which was read from `path`.
  Result<> resolve_includes(YamlNode& document, const std::string& path) {
    const YamlNode* includes = document.find("include");
    if (!includes) return {};
    const YamlNode include_list = *includes;
    document.erase("include");
    for (const YamlNode& include : include_list.items) {
      TRY(YamlNode model, load_include(include, path));
      for (YamlEntry& section : document.entries)
        if (YamlNode* included = model.find(section.key)) merge_over_included(section, *included);
      merge_object(document, std::move(model), kFileSchema);
    }
    return {};
  }

  // Loads one `include` entry of the file at `path`, with its own project directory and env files.
  Result<YamlNode> load_include(const YamlNode& include, const std::string& path) {
    const auto resolve = [this, &include](const std::string& written) {
      return sources_.resolve(include.mark, scope_.dir, written, home_dir_of(scope_.variables));
    };
    std::vector<std::string> files;
    if (!include.is_map()) return sources_.invalid(include.mark, "include requires a path");
    for (const YamlNode& item : include.find("path")->items) {
      TRY(const std::string file, resolve(item.text));
      files.push_back("/" + clean_path(file));
    }
    if (files.empty()) return sources_.invalid(include.mark, "include requires a path");
    std::vector<std::string> include_chain = include_chain_;
    include_chain.push_back(path);
    if (std::ranges::find(include_chain, files[0]) != include_chain.end() ||
        include_chain.size() > kMaxNestingDepth)
      return sources_.invalid(include.mark, "include cycle detected: " + join(include_chain, " includes ") +
                                                " includes " + files[0]);
    const std::string dir = include.text_of("project_directory");
    LoadScope include_scope = scope_;
    // The included file's paths are relative to another directory, so they must always be resolved.
    include_scope.skip_path_resolution = false;
    TRY(include_scope.dir, resolve(dir.empty() ? parent_dir(files[0]) : dir));
    const YamlNode* env_files = include.find("env_file");
    if (env_files) {
      std::vector<std::string> paths;
      paths.reserve(env_files->items.size());
      for (const YamlNode& item : env_files->items) {
        TRY(paths.emplace_back(), resolve(item.text));
      }
      TRYV(add_env_files(include_scope.variables, paths, read_));
    } else {
      TRYV(add_dot_env(include_scope.variables, include_scope.dir, read_));
    }
    TRY(YamlNode model, load_files(files, include_scope, read_, sources_, include_chain));
    drop_resets(model);
    model.erase("name");
    rebase_written_paths(model, include_scope.dir);
    record_included_values(model, include_scope);
    return model;
  }

  const LoadScope& scope_;
  const ReadFile& read_;
  SourceFiles& sources_;
  std::vector<std::string> include_chain_;
  Variables extended_file_dirs_;
  std::map<std::string, YamlNode> extended_files_;  // services by file path
};

}  // namespace

Result<YamlNode> load_files(const std::vector<std::string>& files, const LoadScope& scope,
                            const ReadFile& read, SourceFiles& sources,
                            std::vector<std::string> include_chain) {
  return FileLoader(scope, read, sources, std::move(include_chain)).load(files);
}

VariableLookup make_lookup(const Variables& variables, SourceFiles& sources) {
  VariableLookup out;
  out.value = [&](const std::string& name) -> std::optional<std::string> {
    const auto found = variables.find(name);
    return found == variables.end() ? std::nullopt : std::optional(found->second);
  };
  out.on_missing = [&](const std::string& name) {
    sources.add_unset_variable(name);
    sources.warn("The \"" + name + "\" variable is not set. Defaulting to a blank string.");
  };
  return out;
}

}  // namespace panal::compose
