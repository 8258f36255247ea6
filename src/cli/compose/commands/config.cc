#include <algorithm>
#include <cstdio>
#include <fstream>
#include <set>

#include "base/text.h"
#include "cli/commands.h"
#include "cli/compose/compose.h"
#include "cli/compose/containers.h"
#include "cli/image/reference.h"
#include "client/client.h"
#include "compose/load/interpolation.h"
#include "compose/print/config_hash.h"
#include "compose/print/print.h"

namespace panal::compose {
namespace {

std::string lines(const YamlNode& map) {
  std::string out;
  for (const YamlEntry& entry : map.entries) out += entry.key + "\n";
  return out;
}

std::string images(const Project& project) {
  std::string out;
  for (const YamlEntry& service : project.section("services").entries) {
    const std::string image = service.value.text_of("image");
    out += (image.empty() ? project.name + "-" + service.key : image) + "\n";
  }
  return out;
}

std::string profiles(const Project& project) {
  std::set<std::string> names;
  for (const YamlNode* services : {&project.section("services"), &project.disabled}) {
    for (const YamlEntry& service : services->entries) {
      const YamlNode* own = service.value.find("profiles");
      if (!own) continue;
      for (const YamlNode& profile : own->items) names.insert(profile.text);
    }
  }
  return names.empty() ? "" : join(std::vector<std::string>(names.begin(), names.end()), "\n") + "\n";
}

Result<std::string> hashes(const Project& project, const std::string& wanted) {
  const std::vector<std::string> names = split(wanted, ',');
  const YamlNode& services = project.section("services");
  for (const std::string& name : names) {
    if (name != "*" && !services.find(name)) return fail(Code::kNotFound, "no such service: " + name);
  }
  std::string out;
  for (const YamlEntry& service : services.entries) {
    if (names[0] == "*" || std::ranges::find(names, service.key) != names.end())
      out += service.key + " " + sha256(hashed_service(service.value)) + "\n";
  }
  return out;
}

void gather(const YamlNode& node, std::map<std::string, AskedVariable>& out) {
  for (const YamlNode& item : node.items) gather(item, out);
  for (const YamlEntry& entry : node.entries) gather(entry.value, out);
  if (!node.is_text()) return;
  for (const AskedVariable& one : asked_variables(node.text)) out.insert_or_assign(one.name, one);
}

// `format`: empty is a table.
Result<std::string> variables(const Project& project, const std::string& format) {
  const bool is_json = format == "json";
  if (!format.empty() && !is_json && format != "yaml")
    return fail(Code::kInvalid, "unsupported format \"" + format + "\": must be yaml or json");
  std::map<std::string, AskedVariable> all;
  gather(project.model, all);
  std::vector<std::vector<std::string>> rows = {{"NAME", "REQUIRED", "DEFAULT VALUE", "ALTERNATE VALUE"}};
  YamlNode out = YamlNode::map();
  for (const auto& [name, one] : all) {
    rows.push_back({name, one.is_needed ? "true" : "false", one.fallback, one.instead});
    YamlNode& shown = out.at(name) = YamlNode::map();
    const auto part = [&](const std::string& key) -> YamlNode& {
      return shown.at(is_json ? key : lower(key));
    };
    part("Name") = YamlNode::of(name);
    part("DefaultValue") = YamlNode::of(one.fallback);
    part("PresenceValue") = YamlNode::of(one.instead);
    part("Required") = YamlNode::boolean(one.is_needed);
  }
  if (is_json) return as_json(out) + "\n";
  return format.empty() ? table_text(rows) : as_yaml(out);
}

std::string models(const Project& project) {
  std::string out;
  for (const YamlEntry& model : project.section("models").entries) out += model.value.text_of("model") + "\n";
  return out;
}

// "docker.io/library/alpine:latest@sha256:..."
Result<std::string> pinned(const Api& api, const std::string& image) {
  cli::ImageName name = cli::split_name(image);
  name.repository = cli::whole_repository(name.repository);
  if (!name.digest.empty()) {
    name.tag.clear();
    return name.text();
  }
  if (name.tag.empty()) name.tag = "latest";
  const auto known = get(api, "/distribution/" + name.text() + "/json");
  if (!known)
    return fail(known.error().code,
                "failed to resolve digest for " + name.text() + ": " + known.error().message);
  return name.text() + "@" + cli::text_at(*known, {"Descriptor", "digest"});
}

Result<> pin_images(const Api& api, YamlNode& services) {
  for (YamlEntry& service : services.entries) {
    YamlNode* image = service.value.find("image");
    if (!image) continue;
    TRY(image->text, pinned(api, image->text));
  }
  return {};
}

// Services with their images, and nothing else.
YamlNode only_images(const YamlNode& services) {
  YamlNode out = YamlNode::map();
  YamlNode& all = out.at("services") = YamlNode::map();
  for (const YamlEntry& service : services.entries) {
    YamlNode& one = all.at(service.key) = YamlNode::map();
    if (const YamlNode* image = service.value.find("image")) one.at("image") = *image;
  }
  return out;
}

Result<std::string> shown(const Call& call, Project& project) {
  const Args& args = call.args;
  if (args.on("services")) {
    std::string out;
    for (const std::string& name : in_order(project.section("services"))) out += name + "\n";
    return out;
  }
  if (args.on("images")) return images(project);
  if (args.on("volumes")) return lines(project.section("volumes"));
  if (args.on("networks")) return lines(project.section("networks"));
  if (args.on("models")) return models(project);
  if (args.on("profiles")) return profiles(project);
  if (args.has("hash")) return hashes(project, args.get("hash"));
  if (args.on("variables")) return variables(project, args.has("format") ? args.get("format") : "");
  if (args.on("environment")) {
    std::string out;
    for (const auto& [name, value] : project.variables) out += name + "=" + value + "\n";
    return out;
  }
  const std::string format = args.get("format");
  if (format != "yaml" && format != "json")
    return fail(Code::kInvalid, "unsupported format \"" + format + "\": must be yaml or json");
  if (!args.words.empty()) {
    YamlNode& services = project.model.at("services");
    for (const std::string& name : args.words) {
      if (!services.find(name)) return fail(Code::kNotFound, "no such service: " + name);
    }
    std::vector<std::string> wanted = args.words;
    std::erase_if(services.entries, [&](const YamlEntry& entry) {
      return std::ranges::find(wanted, entry.key) == wanted.end();
    });
  }
  const bool locks = args.on("lock-image-digests");
  if (locks || args.on("resolve-image-digests")) TRYV(pin_images(call.api, project.model.at("services")));
  if (locks) project.model = only_images(project.section("services"));
  const Filling filling = args.on("no-interpolate") ? Filling::kLeftOut : Filling::kDone;
  return format == "json" ? as_json(shown_model(project.model, ShownAs::kJson, filling))
                          : as_yaml(shown_model(project.model, ShownAs::kYaml, filling));
}

}  // namespace

Result<int> config_command(Call& call) {
  TRY(Project project, project_of(call, call.args.words));
  const Args& args = call.args;
  const YamlNode& services = project.section("services");
  if (!args.on("no-consistency") && !args.on("no-interpolate") && !args.on("variables"))
    TRYV(check_container_names(services, in_order(services)));
  TRY(const std::string text, shown(call, project));
  if (args.on("quiet")) return 0;
  const std::string path = args.get("output");
  if (path.empty()) {
    std::fwrite(text.data(), 1, text.size(), stdout);
    return 0;
  }
  std::ofstream file(path, std::ios::binary);
  file << text;
  file.close();
  if (!file) return fail(sys_error(errno, "write", path));
  return 0;
}

}  // namespace panal::compose
