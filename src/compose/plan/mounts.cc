// Converts the volumes, tmpfs entries, secrets and configs of a service to the Binds, Mounts and Tmpfs of a
// container, or to the files that the client copies into it.
#include <fmt/core.h>

#include <charconv>
#include <set>

#include "base/path.h"
#include "base/text.h"
#include "compose/plan/convert.h"
#include "compose/plan/host_config.h"
#include "compose/plan/requests.h"
#include "compose/spec/map_index.h"

namespace panal::compose {

namespace {

// Returns the path of a secret or config in the container.
std::string mounted_file_path(const YamlNode& reference, std::string_view section) {
  std::string target = reference.text_of(reference.find("target") ? "target" : "source");
  if (target.starts_with('/')) return target;
  return (section == "secrets" ? "/run/secrets/" : "/") + target;
}

class MountBuilder {
 public:
  MountBuilder(const Project& project, const ContainerParams& params) : project_(project), params_(params) {}

  Result<> add(const YamlNode& mount) {
    const std::string type = mount.text_of("type");
    targets_.insert(mount.text_of("target"));
    if (type == "bind") {
      add_bind(mount);
    } else if (type == "volume") {
      add_volume(mount);
    } else if (type == "tmpfs" || type == "image") {
      add_tmpfs_or_image(mount, type);
    } else {
      return fail(Code::kUnsupported, "mounts of type " + type + " are not supported");
    }
    return {};
  }

  // Reuses the anonymous volumes of the replaced container that the service does not mention, such as those
  // that its image declares.
  void keep_anonymous_volumes() {
    for (const auto& [target, name] : params_.anonymous_volumes) {
      if (!targets_.contains(target)) binds.emplace_back(name + ":" + target + ":rw");
    }
  }

  // Bind-mounts a secret or config that has a `file`. Those with other sources are injected before the
  // container starts.
  Result<> add_file(const YamlNode& reference, std::string_view section) {
    const std::string source = reference.text_of("source");
    const YamlNode* definition = find_sorted(project_.section(section), source);
    if (!definition) return {};
    // `section` is "secrets" or "configs", and the error message needs the singular.
    const std::string kind(section.substr(0, section.size() - 1));
    if (definition->text_of("external") == "true")
      return fail(Code::kUnsupported,
                  "unsupported external " + kind + " " + source +
                      ": external secrets and configs require a swarm; use \"file\", or deploy with --swarm");
    const std::string file = definition->text_of("file");
    if (file.empty()) return {};
    const std::string target = mounted_file_path(reference, section);
    // An earlier mount at the same path takes precedence.
    if (!targets_.insert(target).second) return {};
    mounts.push_back(JsonObject{{"Type", "bind"}, {"Source", file}, {"Target", target}, {"ReadOnly", true}});
    return {};
  }

  JsonArray binds;
  JsonArray mounts;

 private:
  // Returns the fields that the entries of Mounts have for every type.
  static JsonObject mount_request(const YamlNode& mount, const std::string& source) {
    return {{"Type", mount.text_of("type")},
            {"Source", source},
            {"Target", mount.text_of("target")},
            {"ReadOnly", is_enabled(mount, "read_only")}};
  }

  // Adds a bind mount to Binds if a missing source should be created, and otherwise to Mounts. The daemon
  // creates a missing source for "SOURCE:TARGET:OPTIONS", but not for a mount. Docker Compose also uses that
  // notation for the long syntax without `bind`.
  void add_bind(const YamlNode& mount) {
    const YamlNode& type_options = field_or_empty(mount, "bind");
    const std::string source = mount.text_of("source");
    const std::string target = mount.text_of("target");
    const std::string recursive = type_options.text_of("recursive");
    const bool creates_source = !mount.find("bind") || is_enabled(type_options, "create_host_path");
    std::vector<std::string> options = {is_enabled(mount, "read_only") ? "ro" : "rw"};
    for (const std::string_view name : {"selinux", "propagation"}) {
      if (!type_options.text_of(name).empty()) options.push_back(type_options.text_of(name));
    }
    // That notation cannot express `recursive` or a path with a colon.
    if (creates_source && recursive.empty() && !source.contains(':') && !target.contains(':')) {
      binds.emplace_back(source + ":" + target + ":" + join(options, ","));
      return;
    }
    JsonObject out = mount_request(mount, source);
    JsonObject bind_options;
    if (!type_options.text_of("propagation").empty())
      bind_options["Propagation"] = type_options.text_of("propagation");
    if (creates_source) bind_options["CreateMountpoint"] = true;
    if (recursive == "disabled") bind_options["NonRecursive"] = true;
    if (recursive == "writable") bind_options["ReadOnlyNonRecursive"] = true;
    if (recursive == "readonly") bind_options["ReadOnlyForceRecursive"] = true;
    if (!bind_options.empty()) out["BindOptions"] = std::move(bind_options);
    mounts.push_back(std::move(out));
  }

  // Adds a named volume to Binds, unless it has options that only Mounts can express. An anonymous volume
  // reuses the one that the replaced container had at the same path.
  void add_volume(const YamlNode& mount) {
    const YamlNode& type_options = field_or_empty(mount, "volume");
    const std::string target = mount.text_of("target");
    const std::string key = mount.text_of("source");
    const YamlNode* definition = find_sorted(project_.section("volumes"), key);
    std::string name = definition ? definition->text_of("name") : key;
    const auto inherited = params_.anonymous_volumes.find(target);
    if (name.empty() && inherited != params_.anonymous_volumes.end()) name = inherited->second;
    const bool is_plain = !type_options.find("subpath") && !type_options.find("labels");
    if (!name.empty() && is_plain) {
      std::vector<std::string> options = {is_enabled(mount, "read_only") ? "ro" : "rw"};
      // The short syntax stores the options z and Z under `bind`, even for a volume.
      if (const YamlNode* label = find_path(mount, {"bind", "selinux"})) options.push_back(label->text);
      if (is_enabled(type_options, "nocopy")) options.emplace_back("nocopy");
      binds.emplace_back(name + ":" + target + ":" + join(options, ","));
      return;
    }
    JsonObject out = mount_request(mount, name);
    JsonObject options;
    if (const YamlNode* labels = type_options.find("labels")) options["Labels"] = to_string_map(labels);
    if (is_enabled(type_options, "nocopy")) options["NoCopy"] = true;
    if (type_options.find("subpath")) options["Subpath"] = type_options.text_of("subpath");
    if (!options.empty()) out["VolumeOptions"] = std::move(options);
    mounts.push_back(std::move(out));
  }

  void add_tmpfs_or_image(const YamlNode& mount, const std::string& type) {
    const YamlNode* type_options = mount.find(type);
    JsonObject out = mount_request(mount, mount.text_of("source"));
    if (type_options && type == "tmpfs")
      out["TmpfsOptions"] = JsonObject{{"SizeBytes", integer_field(*type_options, "size")},
                                       {"Mode", integer_field(*type_options, "mode")}};
    if (type_options && type == "image")
      out["ImageOptions"] = JsonObject{{"Subpath", type_options->text_of("subpath")}};
    mounts.push_back(std::move(out));
  }

  const Project& project_;
  const ContainerParams& params_;
  std::set<std::string> targets_;
};

}  // namespace

Result<> add_mounts(JsonObject& host, const Project& project, const YamlNode& service,
                    const ContainerParams& params) {
  MountBuilder builder(project, params);
  for (const YamlNode& mount : field_or_empty(service, "volumes").items) TRYV(builder.add(mount));
  builder.keep_anonymous_volumes();
  for (const std::string_view section : {"secrets", "configs"})
    for (const YamlNode& reference : field_or_empty(service, section).items)
      TRYV(builder.add_file(reference, section));
  host["Binds"] = std::move(builder.binds);
  host["Mounts"] = std::move(builder.mounts);
  const YamlNode* tmpfs = service.find("tmpfs");
  if (!tmpfs) return {};
  // Each entry has the form "PATH" or "PATH:OPTIONS".
  JsonObject tmpfs_mounts;
  for (const YamlNode& item : tmpfs->items) {
    const size_t colon = item.text.find(':');
    tmpfs_mounts[item.text.substr(0, colon)] = colon == std::string::npos ? "" : item.text.substr(colon + 1);
  }
  host["Tmpfs"] = std::move(tmpfs_mounts);
  return {};
}

Attachments expected_mounts(const Project& project, const YamlNode& service) {
  Attachments out{.project_dir = project.dir};
  std::set<std::string> paths;
  for (const YamlNode& mount : field_or_empty(service, "volumes").items) {
    const std::string path = clean_absolute_path(mount.text_of("target"));
    paths.insert(path);
    if (mount.text_of("type") != "volume") continue;
    if (const YamlNode* volume = find_sorted(project.section("volumes"), mount.text_of("source")))
      out.volumes[path] = volume->text_of("name");
  }
  for (const std::string_view section : {"secrets", "configs"}) {
    for (const YamlNode& reference : field_or_empty(service, section).items) {
      const std::string path = clean_absolute_path(mounted_file_path(reference, section));
      // An earlier mount at the same path takes precedence.
      if (paths.contains(path)) continue;
      const std::string file =
          field_or_empty(project.section(section), reference.text_of("source")).text_of("file");
      out.files[path] = file.empty() ? "" : clean_absolute_path(file);
      if (!file.empty()) paths.insert(path);
    }
  }
  return out;
}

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
    for (const YamlNode& reference : field_or_empty(service, section).items) {
      const std::string source = reference.text_of("source");
      const YamlNode* definition = project.section(section).find(source);
      // A secret or config with a `file` is bind-mounted instead.
      if (!definition || (!definition->find("environment") && !definition->find("content"))) continue;
      InjectedFile file;
      file.content = definition->text_of("content");
      if (const YamlNode* name = definition->find("environment")) {
        const std::optional<std::string> value = project.environment_value(section, source);
        if (!value)
          return fail(Code::kInvalid, "environment variable \"" + name->text + "\" required by " +
                                          std::string(section.substr(0, section.size() - 1)) + " \"" +
                                          source + "\" is not set");
        file.content = *value;
      }
      file.path = mounted_file_path(reference, section);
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
