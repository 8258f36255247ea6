#include "compose/load/file_loader.h"

#include <algorithm>

#include "base/path.h"
#include "base/text.h"
#include "compose/load/discovery.h"
#include "compose/load/finalize.h"
#include "compose/normalize/merge.h"
#include "compose/spec/map_index.h"
#include "compose/spec/scalars.h"

namespace panal::compose {
namespace {

constexpr size_t kMostNested = 50;  // includes and extended services on one way

std::string folder_of(const std::string& path) {
  const size_t slash = path.rfind('/');
  return slash == 0 || slash == std::string::npos ? "/" : path.substr(0, slash);
}

std::string home_of(const Variables& variables) {
  const auto home = variables.find("HOME");
  return home == variables.end() ? "/" : home->second;
}

// Values only, never keys.
Result<> fill_in(YamlNode& node, const std::string& path, const Lookup& lookup, Sources& sources) {
  const auto below = [&](const std::string& name) { return path.empty() ? name : path + "." + name; };
  for (YamlEntry& entry : node.entries) TRYV(fill_in(entry.value, below(entry.key), lookup, sources));
  for (size_t i = 0; i < node.items.size(); ++i)
    TRYV(fill_in(node.items[i], below(std::to_string(i)), lookup, sources));
  if (!node.is_text() || node.text.find('$') == std::string::npos) return {};
  auto text = with_variables(node.text, lookup);
  if (text) {
    node.text = std::move(*text);
    return sources.charge(node.mark, node.text.size());
  }
  if (text.error().code != Code::kInvalid)
    return sources.bad(node.mark, "error while interpolating " + path + ": " + text.error().message);
  return sources.bad(node.mark, "invalid interpolation format for " + path +
                                    ".\nYou may need to escape any $ with another $.\n" +
                                    text.error().message);
}

class Loader {
 public:
  Loader(const Scope& scope, const ReadFile& read, Sources& sources, std::vector<std::string> trail)
      : scope_(scope), read_(read), sources_(sources), trail_(std::move(trail)) {}

  Result<YamlNode> files(const std::vector<std::string>& paths) {
    YamlNode model = YamlNode::map();
    bool is_empty = true;
    for (const std::string& path : paths) {
      TRY(std::vector<YamlNode> documents, parsed(path));
      is_empty = is_empty && documents.empty();
      for (YamlNode& document : documents) {
        TRYV(shape(document, scope_.folder));
        TRYV(extend_all(document, model, path));
        TRYV(include_all(document, path));
        TRYV(merge(model, std::move(document)));
      }
    }
    if (is_empty && trail_.empty()) return fail(Code::kInvalid, sources_.path_of(0) + ": empty compose file");
    return model;
  }

 private:
  bool is_stack() const { return scope_.dialect == Dialect::kStack; }

  Result<> merge(YamlNode& model, YamlNode document) {
    if (!is_stack()) {
      merge_object(model, std::move(document), kFile);
      return {};
    }
    const Surrounding around{scope_.variables, scope_.folder, false, scope_.dialect};
    if (!scope_.keeps_variables) TRYV(fill_stack_environment(document, around, read_, sources_));
    merge_stack_files(model, std::move(document));
    return {};
  }

  Result<std::vector<YamlNode>> parsed(const std::string& path) {
    auto text = read_text(read_, path);
    if (!text) {
      if (text.error().code != Code::kNotFound) return fail(text.error());
      return fail(Code::kNotFound, "open " + path + ": no such file or directory");
    }
    const int file = sources_.add(path == "-" ? "(standard input)" : path);
    auto documents = parse_yaml_tree(*text, file);
    if (!documents) return fail(Code::kInvalid, sources_.path_of(file) + ":" + documents.error().message);
    std::erase_if(*documents, &YamlNode::is_null);
    // Files that are reached through `extends` and `include` can be loaded any number of times.
    if (!trail_.empty() || other_folders_.contains(path)) {
      for (const YamlNode& document : *documents) TRYV(sources_.charge(document.mark, document));
    }
    return documents;
  }

  Result<> shape(YamlNode& document, const std::string& folder) {
    Lookup lookup = lookup_in(scope_.variables, sources_);
    lookup.has_literal_defaults = is_stack();
    if (!scope_.keeps_variables) TRYV(fill_in(document, "", lookup, sources_));
    const Folders folders{.here = folder,
                          .home = home_of(scope_.variables),
                          .keeps_variables = scope_.keeps_variables,
                          .keeps_paths = scope_.keeps_paths && folder == scope_.folder,
                          .dialect = scope_.dialect,
                          .is_partial = true};
    TRYV(shape_object(document, kFile, "", folders, sources_));
    if (document.find("version") && !is_stack())
      sources_.warn(
          sources_.path_of(document.mark.file) +
          ": the attribute `version` is obsolete, it will be ignored, please remove it to avoid potential "
          "confusion");
    document.erase("version");
    return {};
  }

  Result<> extend_all(YamlNode& document, const YamlNode& before, const std::string& path) {
    YamlNode* services = document.find("services");
    const auto extends = [](const YamlEntry& entry) { return entry.value.find("extends") != nullptr; };
    if (!services || std::ranges::none_of(services->entries, extends)) return {};
    const YamlNode unextended = *services;
    for (YamlEntry& entry : services->entries) {
      if (!extends(entry)) continue;
      TRY(entry.value, extended(entry.key, unextended, before.find("services"), path, {}));
    }
    return {};
  }

  // The service with all that it extends below it. `before`: services of earlier files, for names that
  // `services` lacks.
  Result<YamlNode> extended(const std::string& name, const YamlNode& services, const YamlNode* before,
                            const std::string& path, std::vector<std::string> way) {
    const YamlNode* there = find_sorted(services, name);
    if (!there && before) there = before->find(name);
    if (!there) return fail(Code::kNotFound, "service \"" + name + "\" not found in " + path);
    YamlNode service = *there;
    const std::string step = name + " in " + path;
    const bool is_circle = std::ranges::find(way, step) != way.end() || way.size() > kMostNested;
    way.push_back(step);
    if (is_circle) return sources_.bad(service.mark, "circular reference with extends: " + join(way, " -> "));
    const YamlNode* extends = service.find("extends");
    if (!extends || extends->tag == "!reset") return service;
    const YamlMark at = extends->mark;
    const std::string file = extends->text_of("file");
    const std::string base_name = extends->text_of("service");
    service.erase("extends");
    auto base = file.empty() ? extended(base_name, services, before, path, way)
                             : extended_from(whole_path(folder_at(path), file, home_of(scope_.variables)),
                                             base_name, way);
    if (!base && base.error().code == Code::kNotFound)
      return sources_.bad(at, "services." + name + ".extends: " + base.error().message);
    if (!base) return fail(base.error());
    TRYV(sources_.charge(at, *base));
    drop_resets(*base);
    if (base->is_null()) *base = YamlNode::map(at);
    merge_object(*base, std::move(service), kService);
    return std::move(*base);
  }

  // Paths of a project's own files start at its folder, those of others at theirs.
  std::string folder_at(const std::string& path) const {
    const auto own = other_folders_.find(path);
    return own == other_folders_.end() ? scope_.folder : own->second;
  }

  Result<YamlNode> extended_from(const std::string& path, const std::string& name,
                                 const std::vector<std::string>& way) {
    if (!extended_files_.contains(path)) {
      TRY(YamlNode services, services_in(path));
      extended_files_.emplace(path, std::move(services));
    }
    return extended(name, extended_files_.at(path), nullptr, path, way);
  }

  Result<YamlNode> services_in(const std::string& path) {
    other_folders_[path] = folder_of(path);
    TRY(std::vector<YamlNode> documents, parsed(path));
    YamlNode model = YamlNode::map();
    for (YamlNode& document : documents) {
      TRYV(shape(document, folder_of(path)));
      merge_object(model, std::move(document), kFile);
    }
    return std::move(model.at("services"));
  }

  Result<> include_all(YamlNode& document, const std::string& path) {
    const YamlNode* includes = document.find("include");
    if (!includes) return {};
    const YamlNode wanted = *includes;
    document.erase("include");
    for (const YamlNode& include : wanted.items) {
      TRY(YamlNode model, included(include, path));
      TRYV(check_conflicts(document, model, include.mark));
      for (const YamlEntry& section : document.entries) {
        for (const YamlEntry& entry : section.value.entries) {
          if (YamlNode* other = model.find(section.key)) other->erase(entry.key);
        }
      }
      merge_object(document, std::move(model), kFile);
    }
    return {};
  }

  Result<YamlNode> included(const YamlNode& include, const std::string& path) {
    const std::string home = home_of(scope_.variables);
    std::vector<std::string> files;
    if (!include.is_map()) return sources_.bad(include.mark, "include requires a path");
    for (const YamlNode& item : include.find("path")->items)
      files.push_back("/" + clean_path(whole_path(scope_.folder, item.text, home)));
    if (files.empty()) return sources_.bad(include.mark, "include requires a path");
    std::vector<std::string> trail = trail_;
    trail.push_back(path);
    if (std::ranges::find(trail, files[0]) != trail.end() || trail.size() > kMostNested)
      return sources_.bad(include.mark,
                          "include cycle detected: " + join(trail, " includes ") + " includes " + files[0]);
    const std::string folder = include.text_of("project_directory");
    Scope inner = scope_;
    inner.keeps_paths = false;
    inner.folder = folder.empty() ? folder_of(files[0]) : whole_path(scope_.folder, folder, home);
    const YamlNode* env_files = include.find("env_file");
    if (env_files) {
      std::vector<std::string> paths;
      for (const YamlNode& item : env_files->items)
        paths.push_back(whole_path(scope_.folder, item.text, home));
      TRYV(add_env_files(inner.variables, paths, read_));
    } else {
      TRYV(add_dot_env(inner.variables, inner.folder, read_));
    }
    TRY(YamlNode model, load_files(files, inner, read_, sources_, trail));
    drop_resets(model);
    model.erase("name");
    return model;
  }

  // What both have must be the same; another file may still change it.
  Result<> check_conflicts(const YamlNode& document, const YamlNode& model, const YamlMark& at) const {
    for (const YamlEntry& section : model.entries) {
      const YamlNode* own = document.find(section.key);
      if (!own || section.key.starts_with("x-")) continue;
      for (const YamlEntry& entry : section.value.entries) {
        const YamlNode* there = own->find(entry.key);
        if (there && !same_content(*there, entry.value))
          return sources_.bad(at, section.key + "." + entry.key + " conflicts with imported resource");
      }
    }
    return {};
  }

  const Scope& scope_;
  const ReadFile& read_;
  Sources& sources_;
  std::vector<std::string> trail_;
  Variables other_folders_;
  std::map<std::string, YamlNode> extended_files_;  // their services, by path
};

}  // namespace

Result<YamlNode> load_files(const std::vector<std::string>& files, const Scope& scope, const ReadFile& read,
                            Sources& sources, std::vector<std::string> trail) {
  return Loader(scope, read, sources, std::move(trail)).files(files);
}

Lookup lookup_in(const Variables& variables, Sources& sources) {
  Lookup out;
  out.value = [&](const std::string& name) -> std::optional<std::string> {
    const auto there = variables.find(name);
    return there == variables.end() ? std::nullopt : std::optional(there->second);
  };
  out.missing = [&](const std::string& name) {
    sources.warn("The \"" + name + "\" variable is not set. Defaulting to a blank string.");
  };
  return out;
}

}  // namespace panal::compose
