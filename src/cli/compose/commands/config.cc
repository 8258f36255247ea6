// Implements `compose config`, which prints the merged project or a part of it.
#include <algorithm>
#include <cstdio>
#include <fstream>
#include <set>

#include "base/text.h"
#include "cli/compose/commands/command_context.h"
#include "cli/compose/commands/commands.h"
#include "cli/format/table.h"
#include "client/credentials.h"
#include "client/image_reference.h"
#include "client/images.h"
#include "compose/dependencies.h"
#include "compose/load/finalize.h"
#include "compose/load/interpolation.h"
#include "compose/plan/requests.h"
#include "compose/print/config_hash.h"
#include "compose/print/print.h"
#include "compose/spec/map_index.h"
#include "sys/tls/sha256_digest.h"

namespace panal::compose {
namespace {

std::string key_lines(const YamlNode& map) {
  std::string out;
  for (const YamlEntry& entry : map.entries) out += entry.key + "\n";
  return out;
}

// A service without `image` is listed with the name that its built image gets, PROJECT-SERVICE.
std::string image_lines(const Project& project) {
  std::string out;
  for (const YamlEntry& service : project.section("services").entries)
    out += service_image(project, service.key) + "\n";
  return out;
}

std::string profile_lines(const Project& project) {
  std::set<std::string> names;
  for (const YamlNode* services : {&project.section("services"), &project.disabled_services}) {
    for (const YamlEntry& service : services->entries) {
      for (const YamlNode& profile : field_or_empty(service.value, "profiles").items)
        names.insert(profile.text);
    }
  }
  return names.empty() ? "" : join(std::vector<std::string>(names.begin(), names.end()), "\n") + "\n";
}

// Returns a "SERVICE HASH" line for each service in `selection`, which is a comma-separated list or "*".
Result<std::string> hash_lines(const Project& project, const std::string& selection) {
  const std::vector<std::string> names = split(selection, ',');
  const YamlNode& services = project.section("services");
  for (const std::string& name : names) {
    if (name != "*" && !services.find(name)) return fail(Code::kNotFound, "no such service: " + name);
  }
  std::string out;
  for (const YamlEntry& service : services.entries) {
    if (names[0] == "*" || std::ranges::find(names, service.key) != names.end())
      out += service.key + " " + sha256_hex(service_hash_input(service.value, HashVariant::kCompose5)) + "\n";
  }
  return out;
}

void collect_variable_references(const YamlNode& node, std::map<std::string, VariableReference>& out) {
  for (const YamlNode& item : node.items) collect_variable_references(item, out);
  for (const YamlEntry& entry : node.entries) collect_variable_references(entry.value, out);
  if (!node.is_string()) return;
  for (const VariableReference& reference : find_variable_references(node.text))
    out.insert_or_assign(reference.name, reference);
}

// Returns the output of --variables: the variables that the files refer to, with their defaults. An empty
// `format` selects a table.
Result<std::string> variable_report(const Project& project, const std::string& format) {
  const bool is_json = format == "json";
  if (!format.empty() && !is_json && format != "yaml")
    return fail(Code::kInvalid, "unsupported format \"" + format + "\": must be yaml or json");
  std::map<std::string, VariableReference> references;
  collect_variable_references(project.model, references);
  cli::TableRows rows = {{"NAME", "REQUIRED", "DEFAULT VALUE", "ALTERNATE VALUE"}};
  YamlNode out = YamlNode::map();
  for (const auto& [name, reference] : references) {
    rows.push_back(
        {name, reference.is_required ? "true" : "false", reference.default_value, reference.alternate_value});
    YamlNode& entry = out.at(name) = YamlNode::map();
    // The keys are capitalized in JSON and lower case in YAML.
    const auto member = [&](const std::string& key) -> YamlNode& {
      return entry.at(is_json ? key : lower(key));
    };
    member("Name") = YamlNode::string(name);
    member("DefaultValue") = YamlNode::string(reference.default_value);
    member("PresenceValue") = YamlNode::string(reference.alternate_value);
    member("Required") = YamlNode::boolean(reference.is_required);
  }
  if (is_json) return to_indented_json(out) + "\n";
  return format.empty() ? cli::format_table(rows) : to_yaml(out);
}

std::string model_lines(const Project& project) {
  std::string out;
  for (const YamlEntry& model : project.section("models").entries) out += model.value.text_of("model") + "\n";
  return out;
}

// Returns a reference such as "docker.io/library/alpine:latest@sha256:...".
Result<std::string> pin_image(const Context& ctx, const std::string& image) {
  TRY(client::ImageReference name, client::split_checked_reference(image));
  name.repository = client::qualify_repository(name.repository);
  // A reference with a digest is already pinned, so it needs no registry query.
  if (!name.digest.empty()) {
    name.tag.clear();
    return name.to_string();
  }
  if (name.tag.empty()) name.tag = "latest";
  const auto distribution = ctx.client.images().inspect_in_registry(
      name.to_string(), client::auth_header_for_image(ctx.config, name.to_string()));
  if (!distribution)
    return fail(distribution.error().code,
                "failed to resolve digest for " + name.to_string() + ": " + distribution.error().message);
  return name.to_string() + "@" + distribution->digest;
}

Result<> pin_images(const Context& ctx, YamlNode& services) {
  for (YamlEntry& service : services.entries) {
    YamlNode* image = service.value.find("image");
    if (!image) continue;
    TRY(image->text, pin_image(ctx, image->text));
  }
  return {};
}

// Returns an override file that contains only the image of each service.
YamlNode image_overrides(const YamlNode& services) {
  YamlNode out = YamlNode::map();
  YamlNode& overrides = out.at("services") = YamlNode::map();
  for (const YamlEntry& service : services.entries) {
    YamlNode& pinned_service = overrides.at(service.key) = YamlNode::map();
    if (const YamlNode* image = service.value.find("image")) pinned_service.at("image") = *image;
  }
  return out;
}

// Reduces the project to the services on the command line, their dependencies and the resources that they
// use.
Result<> keep_selected_services(const CommandContext& ctx, Project& project) {
  if (ctx.args.positional.empty()) return {};
  TRY(const std::vector<std::string> names,
      select_services(project, ctx.args.positional, Dependencies::kIncluded));
  const std::set<std::string> selected(names.begin(), names.end());
  std::erase_if(project.model.at("services").entries,
                [&](const YamlEntry& service) { return !selected.contains(service.key); });
  // Without interpolation, a variable can hide the use of a resource.
  if (!ctx.load_options.keep_unused_resources && !ctx.args.get_bool("no-interpolate"))
    drop_unused(project.model, project.dialect, read_project_file);
  return {};
}

// Returns the part of the project that a flag selects, or else the whole project, which it may modify.
Result<std::string> render_config(const CommandContext& ctx, Project& project) {
  const Args& args = ctx.args;
  if (args.get_bool("services")) {
    std::string out;
    for (const std::string& name : dependency_order(project.section("services"))) out += name + "\n";
    return out;
  }
  if (args.get_bool("images")) {
    TRYV(keep_selected_services(ctx, project));
    return image_lines(project);
  }
  if (args.get_bool("volumes")) return key_lines(project.section("volumes"));
  if (args.get_bool("networks")) return key_lines(project.section("networks"));
  if (args.get_bool("models")) return model_lines(project);
  if (args.get_bool("profiles")) return profile_lines(project);
  if (args.has("hash")) return hash_lines(project, args.get("hash"));
  if (args.get_bool("variables"))
    return variable_report(project, args.has("format") ? args.get("format") : "");
  if (args.get_bool("environment")) {
    std::string out;
    for (const auto& [name, value] : project.variables) out += name + "=" + value + "\n";
    return out;
  }
  const std::string format = args.get("format");
  if (format != "yaml" && format != "json")
    return fail(Code::kInvalid, "unsupported format \"" + format + "\": must be yaml or json");
  TRYV(keep_selected_services(ctx, project));
  const bool locks = args.get_bool("lock-image-digests");
  if (locks || args.get_bool("resolve-image-digests")) TRYV(pin_images(ctx, project.model.at("services")));
  if (locks) project.model = image_overrides(project.section("services"));
  const Interpolation interpolation =
      args.get_bool("no-interpolate") ? Interpolation::kSkipped : Interpolation::kApplied;
  return format == "json"
             ? to_indented_json(printable_model(project.model, OutputFormat::kJson, interpolation))
             : to_yaml(printable_model(project.model, OutputFormat::kYaml, interpolation));
}

}  // namespace

Result<int> config_command(CommandContext& ctx) {
  const Args& args = ctx.args;
  constexpr std::string_view kNameLists[] = {"images",   "models",   "networks",
                                             "profiles", "services", "volumes"};
  const bool lists_names =
      std::ranges::any_of(kNameLists, [&](std::string_view flag) { return args.get_bool(flag); });
  TRY(Project project,
      load_command_project(ctx, args.positional, lists_names ? EnvFiles::kSkip : EnvFiles::kRead,
                           StoredVariables::kSkip));
  const YamlNode& services = project.section("services");
  // The check for duplicate container names needs interpolated names. --variables skips interpolation too.
  if (!args.get_bool("no-consistency") && !args.get_bool("no-interpolate") && !args.get_bool("variables"))
    TRYV(check_container_names(services, dependency_order(services)));
  TRY(const std::string text, render_config(ctx, project));
  if (args.get_bool("quiet")) return 0;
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
