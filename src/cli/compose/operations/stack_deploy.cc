#include "cli/compose/operations/stack_deploy.h"

#include <algorithm>
#include <cstdio>

#include "base/text.h"
#include "cli/compose/operations/image_builder.h"
#include "cli/compose/operations/service_wait.h"
#include "cli/compose/operations/subprocess.h"
#include "cli/format/values.h"
#include "client/client.h"
#include "compose/plan/convert.h"
#include "compose/spec/map_index.h"
#include "compose/stack/canonical.h"

namespace panal::compose {
namespace {

constexpr int kMaxUpdateAttempts = 5;
constexpr int kRolledBack = 2;  // exit code

using ObjectsByName = std::map<std::string, Json>;
using IdsByName = std::map<std::string, std::string>;

using cli::array_at;
using cli::string_at;

class StackDeployer {
 public:
  StackDeployer(CommandContext& ctx, const Project& project, std::string name, const DeployOptions& options)
      : api_(ctx.api),
        project_(project),
        name_(std::move(name)),
        options_(options),
        ctx_(ctx),
        builder_(ctx, project, std::vector<std::string>(options.quiet_build ? 1 : 0, "--quiet")) {
    if (options_.services.empty()) options_.services = dependency_order(project.section("services"));
  }

  Result<int> deploy() {
    const auto result = apply();
    if (result) return 0;
    if (!is_rolled_back_) return fail(result.error());
    options_.warn(result.error().message);
    return kRolledBack;
  }

 private:
  Result<> apply() {
    TRYV(check_deployable());
    if (options_.prune) TRYV(prune());
    TRYV(ensure_networks());
    TRY(ids_.secrets, ensure_files("secrets"));
    TRY(ids_.configs, ensure_files("configs"));
    TRY(const ObjectsByName existing, list_services());
    for (const std::string& service : options_.services) {
      TRYV(wait_for_dependencies(service));
      TRYV(ensure_service(service, existing));
    }
    if (!options_.wait) return {};
    for (const std::string& service : options_.services) TRYV(wait_for(service, "service_healthy"));
    return {};
  }

  // Pruning comes first, so that a renamed service can take over the ports of the old one.
  Result<> prune() {
    TRY(ObjectsByName existing, list_services());
    for (const YamlEntry& service : project_.section("services").entries)
      existing.erase(scoped_name(name_, service.key));
    for (const auto& [name, service] : existing) {
      TRYV(remove(api_, "/services/" + string_at(service, {"ID"})));
      options_.report("Removing service " + name);
    }
    return {};
  }

  const YamlNode& service_node(const std::string& name) const {
    return *find_sorted(project_.section("services"), name);
  }

  Result<> check_deployable() {
    TRY(const Json info, get(api_, "/info"));
    if (string_at(info, {"Swarm", "ControlAvailable"}) != "true")
      return fail(Code::kUnavailable,
                  "this node is not a swarm manager. Use \"swarm init\" or \"swarm join\" to connect this "
                  "node to swarm and try again");
    const std::vector<std::string> rejected = rejected_stack_fields(project_);
    if (!rejected.empty())
      return fail(
          Code::kUnsupported,
          "the Compose file uses options that swarm services do not support:\n  " + join(rejected, "\n  "));
    const std::vector<std::string> ignored = ignored_stack_fields(project_);
    if (!ignored.empty())
      options_.warn("Ignoring options that do not apply to swarm services: " + join(ignored, ", "));
    for (const std::string& warning : unsupported_stack_field_warnings(project_)) options_.warn(warning);
    return {};
  }

  Result<> ensure_networks() {
    for (const YamlEntry& network : project_.section("networks").entries) {
      const std::string name = network.value.text_of("name");
      if (is_node_network(name)) continue;
      const auto found = get(api_, "/networks/" + url_encode(name) + "?scope=swarm");
      if (found) {
        network_names_[string_at(*found, {"Id"})] = name;
        continue;
      }
      if (found.error().code != Code::kNotFound) return fail(found.error());
      if (is_enabled(network.value, "external"))
        return fail(Code::kNotFound,
                    "network \"" + name + "\" is declared as external, but could not be found");
      TRY(const JsonObject request, make_stack_network_request(project_, name_, network.key));
      TRYV(post(api_, "/networks/create", request));
      options_.report("Creating network " + name);
    }
    return {};
  }

  Result<std::string> content_of(std::string_view section, const YamlEntry& file) const {
    if (!file.value.find("file") && !file.value.find("environment")) return file.value.text_of("content");
    if (file.value.find("file")) return options_.read(file.value.text_of("file"));
    const std::string name = file.value.text_of("environment");
    const auto value = project_.variables.find(name);
    if (value != project_.variables.end()) return value->second;
    return fail(Code::kInvalid,
                std::string(section) + "." + file.key + ": environment variable " + name + " is not set");
  }

  // Returns the ID that the name had before the update. The daemon rejects new content for an existing secret
  // or config, unless it has the label `panal.versions`.
  Result<std::string> ensure_file(const std::string& section, const YamlEntry& file,
                                  const ObjectsByName& existing) {
    const std::string kind = section.substr(0, section.size() - 1);
    const std::string name = file.value.text_of("name");
    const auto current = existing.find(name);
    if (is_enabled(file.value, "external")) {
      if (current != existing.end()) return string_at(current->second, {"ID"});
      return fail(Code::kNotFound,
                  kind + " \"" + name + "\" is declared as external, but could not be found");
    }
    TRY(const std::string content, content_of(section, file));
    const JsonObject request = make_stack_file_request(project_, name_, section, file.key, content);
    if (current == existing.end()) {
      TRY(const Json created, post(api_, "/" + section + "/create", request));
      options_.report("Creating " + kind + " " + name);
      return string_at(created, {"ID"});
    }
    std::string id = string_at(current->second, {"ID"});
    const auto updated =
        post(api_, "/" + section + "/" + id + "/update?version=" + version_of(current->second), request);
    if (updated) return id;
    return fail(updated.error().code,
                name + ": " + updated.error().message +
                    "; to deploy different content, give it a new name in the Compose file");
  }

  bool is_mounted(const std::string& section, const std::string& key) const {
    const auto refers_to_key = [&](const YamlNode& reference) { return reference.text_of("source") == key; };
    return std::ranges::any_of(project_.section("services").entries, [&](const YamlEntry& service) {
      const YamlNode* references = service.value.find(section);
      return references && std::ranges::any_of(references->items, refers_to_key);
    });
  }

  Result<IdsByName> ensure_files(const std::string& section) {
    IdsByName ids;
    if (project_.section(section).entries.empty()) return ids;
    TRY(const ObjectsByName existing, list_by_name("/" + section));
    for (const YamlEntry& file : project_.section(section).entries) {
      const auto id = ensure_file(section, file, existing);
      if (id)
        ids[file.value.text_of("name")] = *id;
      else if (is_mounted(section, file.key))
        return fail(id.error());
      else
        options_.warn("Skipping " + section + "." + file.key +
                      ", which no service mounts: " + id.error().message);
    }
    if (existing.empty()) return ids;
    // New content gets a new ID, and the old ID now refers to the previous version.
    TRY(const ObjectsByName current, list_by_name("/" + section));
    for (auto& [name, id] : ids) {
      if (const auto found = current.find(name); found != current.end())
        id = string_at(found->second, {"ID"});
    }
    return ids;
  }

  static std::string version_of(const Json& object) {
    return std::to_string(cli::int_at(object, {"Version", "Index"}));
  }

  Result<ObjectsByName> list_services() {
    return list_by_name("/services?" + label_filter({kStackLabel + "=" + name_}));
  }

  Result<ObjectsByName> list_by_name(const std::string& path) {
    TRY(const Json listed, get(api_, path));
    ObjectsByName out;
    for (const Json& item : array_at(listed, {})) out[string_at(item, {"Spec", "Name"})] = item;
    return out;
  }

  // Builds or pulls the image of a service that has a `build` section. The nodes pull all other images
  // themselves.
  Result<> prepare_image(const std::string& service, const std::string& image) {
    const YamlNode& node = service_node(service);
    if (!node.find("build")) return {};
    if (options_.force_build) return builder_.build(service);
    const bool is_local = get(api_, "/images/" + url_encode(image) + "/json").has_value();
    if (is_local && options_.pull != "always") return {};
    if (project_.dialect == Dialect::kStack && node.find("image"))
      return build_if_unavailable(service, image);
    const bool is_pulled = node.find("image") && (options_.pull == "always" || !options_.allow_build) &&
                           pull_image(ctx_, project_, service, true);
    if (is_pulled || (is_local && !options_.allow_build)) return {};
    if (options_.allow_build) return builder_.build(service);
    return fail(Code::kNotFound,
                "no such image: " + image + "; build it first, or run the command without --no-build");
  }

  // `docker stack deploy` ignores `build`. Building is a fallback for an image that the registry does not
  // have. If the build fails, the deployment continues, because the nodes may be able to pull the image.
  Result<> build_if_unavailable(const std::string& service, const std::string& image) {
    if (options_.check_registry && get(api_, "/distribution/" + image + "/json")) return {};
    if (const auto built = builder_.build(service); !built)
      options_.warn(built.error().message + "; the nodes will try to pull " + image);
    return {};
  }

  // The swarm stores the ID of a network where the file has its name.
  Json with_network_names(Json spec) const {
    Json* networks = const_cast<Json*>(cli::find_at(spec, {"TaskTemplate", "Networks"}));
    if (!networks || !networks->is_array()) return spec;
    for (Json& network : networks->get_array()) {
      const auto name = network_names_.find(string_at(network, {"Target"}));
      if (name != network_names_.end()) network.get_object()["Target"] = name->second;
    }
    return spec;
  }

  // Keeps the parts of the current spec that the file does not determine.
  void preserve_current_settings(const std::string& service, const Json& spec, JsonObject& request) const {
    const auto policy = options_.recreate.find(service);
    const bool is_forced = policy != options_.recreate.end() && policy->second == RecreatePolicy::kAlways;
    // Otherwise every deployment would replace the tasks that `service update --force` has made.
    request["TaskTemplate"].as_object()["ForceUpdate"] =
        cli::int_at(spec, {"TaskTemplate", "ForceUpdate"}) + (is_forced ? 1 : 0);
    preserve_notation(with_network_names(spec), request);
    const bool has_known_image =
        string_at(spec, {"Labels", "com.docker.stack.image"}) == service_image(project_, service);
    if (options_.pull == "missing" && has_known_image && !service_node(service).find("build"))
      request["TaskTemplate"].at("ContainerSpec").as_object()["Image"] =
          string_at(spec, {"TaskTemplate", "ContainerSpec", "Image"});
  }

  // Retries on a version conflict. The swarm changes a service during a rollout, such as the one that a new
  // secret has just started.
  Result<Json> update_service(const std::string& service, Json current, const JsonObject& request) {
    const std::string path = "/services/" + string_at(current, {"ID"});
    for (int attempt = 1;; ++attempt) {
      JsonObject body = request;
      preserve_current_settings(service, cli::object_at(current, {"Spec"}), body);
      auto updated = post(api_, path + "/update?version=" + version_of(current), body);
      if (updated || attempt == kMaxUpdateAttempts) return updated;
      auto latest = get(api_, path);
      if (!latest || version_of(*latest) == version_of(current)) return updated;
      current = std::move(*latest);
    }
  }

  Result<> ensure_service(const std::string& service, const ObjectsByName& existing) {
    const std::string name = scoped_name(name_, service);
    const auto current = existing.find(name);
    const bool is_new = current == existing.end();
    const auto policy = options_.recreate.find(service);
    if (!is_new && policy != options_.recreate.end() && policy->second == RecreatePolicy::kNever) return {};
    const std::string image = service_image(project_, service);
    TRYV(prepare_image(service, image));
    TRY(const JsonObject request, make_stack_service_request(project_, name_, service, image, ids_));
    TRY(const Json response,
        is_new ? post(api_, "/services/create", request) : update_service(service, current->second, request));
    options_.report(is_new
                        ? "Creating service " + name
                        : "Updating service " + name + " (id: " + string_at(current->second, {"ID"}) + ")");
    for (const Json& warning : array_at(response, {"Warnings"})) options_.warn(str(warning));
    return {};
  }

  Result<> wait_for(const std::string& service, const std::string& condition) {
    ServiceWait wait(api_, name_, service, options_);
    auto result = wait.until(condition);
    is_rolled_back_ = wait.is_rolled_back();
    return result;
  }

  Result<> wait_for_dependencies(const std::string& service) {
    const YamlNode* depends_on = service_node(service).find("depends_on");
    if (!depends_on || options_.dry_run || !options_.include_dependencies) return {};
    for (const YamlEntry& dependency : depends_on->entries) {
      const std::string condition = dependency.value.text_of("condition");
      if (condition == "service_started" || !find_sorted(project_.section("services"), dependency.key))
        continue;
      const auto met = wait_for(dependency.key, condition);
      if (met) continue;
      if (dependency.value.text_of("required") != "false") return met;
      is_rolled_back_ = false;
      options_.warn("optional dependency \"" + dependency.key + "\" failed to start: " + met.error().message);
    }
    return {};
  }

  const Api& api_;
  const Project& project_;
  std::string name_;
  DeployOptions options_;
  const CommandContext& ctx_;
  ImageBuilder builder_;
  StackIds ids_;
  std::map<std::string, std::string> network_names_;  // by ID
  bool is_rolled_back_ = false;                       // the last awaited service was rolled back
};

}  // namespace

void print_line(const std::string& line) {
  std::puts(line.c_str());
  std::fflush(stdout);
}

Result<int> deploy_stack(CommandContext& ctx, const Project& project, const std::string& stack,
                         const DeployOptions& options) {
  return StackDeployer(ctx, project, stack, options).deploy();
}

// Reports the resources that `stack rm` would remove.
static Result<int> report_stack_removal(const Api& api, const std::string& stack) {
  constexpr std::pair<const char*, const char*> kKinds[] = {
      {"Service", "/services?"}, {"Secret", "/secrets?"}, {"Config", "/configs?"}, {"Network", "/networks?"}};
  for (const auto& [kind, path] : kKinds) {
    TRY(const Json found, get(api, path + label_filter({kStackLabel + "=" + stack})));
    for (const Json& item : array_at(found, {})) {
      const std::string name = string_at(item, {"Spec", "Name"});
      report_progress(kind, name.empty() ? string_at(item, {"Name"}) : name, "Removed");
    }
  }
  return 0;
}

Result<int> remove_stack(CommandContext& ctx, const std::string& stack) {
  if (global_options().dry_run) return report_stack_removal(ctx.api, stack);
  return run_cli(ctx, {"stack", "rm", stack});
}

}  // namespace panal::compose
