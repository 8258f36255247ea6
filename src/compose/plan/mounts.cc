#include <set>

#include "base/text.h"
#include "compose/plan/convert.h"
#include "compose/plan/host_config.h"
#include "compose/spec/map_index.h"

namespace panal::compose {
namespace {

class Mounts {
 public:
  Mounts(const Project& project, const ContainerWish& wish) : project_(project), wish_(wish) {}

  Result<> add(const YamlNode& mount) {
    const std::string type = mount.text_of("type");
    targets_.insert(mount.text_of("target"));
    if (type == "bind") {
      bind(mount);
    } else if (type == "volume") {
      volume(mount);
    } else if (type == "tmpfs" || type == "image") {
      other(mount, type);
    } else {
      return fail(Code::kUnsupported, "mounts of type " + type + " are not supported");
    }
    return {};
  }

  // Of the replaced container, also those that only its image asks for.
  void keep_anonymous() {
    for (const auto& [target, name] : wish_.anonymous_volumes) {
      if (!targets_.contains(target)) binds.emplace_back(name + ":" + target + ":rw");
    }
  }

  // A secret or config with a file.
  Result<> add_file(const YamlNode& use, std::string_view section) {
    const std::string source = use.text_of("source");
    const YamlNode* there = find_sorted(project_.section(section), source);
    if (!there) return {};
    const std::string kind(section.substr(0, section.size() - 1));
    if (there->text_of("external") == "true")
      return fail(Code::kUnsupported,
                  "unsupported external " + kind + " " + source +
                      ": external secrets and configs require a swarm; use \"file\", or deploy with --swarm");
    const std::string file = there->text_of("file");
    if (file.empty()) return {};
    std::string target = use.find("target") ? use.text_of("target") : source;
    if (!target.starts_with('/')) target = (section == "secrets" ? "/run/secrets/" : "/") + target;
    if (!targets_.insert(target).second) return {};
    mounts.push_back(JsonObject{{"Type", "bind"}, {"Source", file}, {"Target", target}, {"ReadOnly", true}});
    return {};
  }

  JsonArray binds;
  JsonArray mounts;

 private:
  // The engine creates a missing source for "SOURCE:TARGET:OPTIONS", but not for a mount. Docker Compose uses
  // that notation also for the long syntax without `bind`.
  void bind(const YamlNode& mount) {
    const YamlNode* own = mount.find("bind");
    const std::string source = mount.text_of("source");
    const std::string target = mount.text_of("target");
    const std::string recursive = own ? own->text_of("recursive") : "";
    const bool makes_folder = !own || is_on(*own, "create_host_path");
    std::vector<std::string> options = {is_on(mount, "read_only") ? "ro" : "rw"};
    for (const std::string_view name : {"selinux", "propagation"}) {
      if (own && !own->text_of(name).empty()) options.push_back(own->text_of(name));
    }
    if (makes_folder && recursive.empty() && !source.contains(':') && !target.contains(':')) {
      binds.emplace_back(source + ":" + target + ":" + join(options, ","));
      return;
    }
    JsonObject out{
        {"Type", "bind"}, {"Source", source}, {"Target", target}, {"ReadOnly", is_on(mount, "read_only")}};
    JsonObject bind_options;
    if (own && !own->text_of("propagation").empty())
      bind_options["Propagation"] = own->text_of("propagation");
    if (makes_folder) bind_options["CreateMountpoint"] = true;
    if (recursive == "disabled") bind_options["NonRecursive"] = true;
    if (recursive == "writable") bind_options["ReadOnlyNonRecursive"] = true;
    if (recursive == "readonly") bind_options["ReadOnlyForceRecursive"] = true;
    if (!bind_options.empty()) out["BindOptions"] = std::move(bind_options);
    mounts.push_back(std::move(out));
  }

  void volume(const YamlNode& mount) {
    const YamlNode* own = mount.find("volume");
    const std::string target = mount.text_of("target");
    const std::string key = mount.text_of("source");
    const YamlNode* there = find_sorted(project_.section("volumes"), key);
    std::string name = there ? there->text_of("name") : key;
    const auto earlier = wish_.anonymous_volumes.find(target);
    if (name.empty() && earlier != wish_.anonymous_volumes.end()) name = earlier->second;
    const bool is_plain = !own || (!own->find("subpath") && !own->find("labels"));
    if (!name.empty() && is_plain) {
      std::vector<std::string> options = {is_on(mount, "read_only") ? "ro" : "rw"};
      if (const YamlNode* label = below(mount, {"bind", "selinux"})) options.push_back(label->text);
      if (own && is_on(*own, "nocopy")) options.emplace_back("nocopy");
      binds.emplace_back(name + ":" + target + ":" + join(options, ","));
      return;
    }
    JsonObject out{
        {"Type", "volume"}, {"Source", name}, {"Target", target}, {"ReadOnly", is_on(mount, "read_only")}};
    JsonObject options;
    if (own && own->find("labels")) options["Labels"] = pairs_of(own->find("labels"));
    if (own && is_on(*own, "nocopy")) options["NoCopy"] = true;
    if (own && own->find("subpath")) options["Subpath"] = own->text_of("subpath");
    if (!options.empty()) out["VolumeOptions"] = std::move(options);
    mounts.push_back(std::move(out));
  }

  void other(const YamlNode& mount, const std::string& type) {
    const YamlNode* own = mount.find(type);
    JsonObject out{{"Type", type},
                   {"Source", mount.text_of("source")},
                   {"Target", mount.text_of("target")},
                   {"ReadOnly", is_on(mount, "read_only")}};
    if (own && type == "tmpfs")
      out["TmpfsOptions"] =
          JsonObject{{"SizeBytes", number_at(*own, "size")}, {"Mode", number_at(*own, "mode")}};
    if (own && type == "image") out["ImageOptions"] = JsonObject{{"Subpath", own->text_of("subpath")}};
    mounts.push_back(std::move(out));
  }

  const Project& project_;
  const ContainerWish& wish_;
  std::set<std::string> targets_;
};

}  // namespace

Result<> add_mounts(JsonObject& host, const Project& project, const YamlNode& service,
                    const ContainerWish& wish) {
  Mounts all(project, wish);
  const auto each = [&](std::string_view field, const auto& add) -> Result<> {
    const YamlNode* list = service.find(field);
    if (!list) return {};
    for (const YamlNode& item : list->items) TRYV(add(item));
    return {};
  };
  TRYV(each("volumes", [&](const YamlNode& mount) { return all.add(mount); }));
  all.keep_anonymous();
  TRYV(each("secrets", [&](const YamlNode& use) { return all.add_file(use, "secrets"); }));
  TRYV(each("configs", [&](const YamlNode& use) { return all.add_file(use, "configs"); }));
  host["Binds"] = std::move(all.binds);
  host["Mounts"] = std::move(all.mounts);
  const YamlNode* tmpfs = service.find("tmpfs");
  if (!tmpfs) return {};
  JsonObject folders;
  for (const YamlNode& item : tmpfs->items) {
    const size_t colon = item.text.find(':');
    folders[item.text.substr(0, colon)] = colon == std::string::npos ? "" : item.text.substr(colon + 1);
  }
  host["Tmpfs"] = std::move(folders);
  return {};
}

}  // namespace panal::compose
