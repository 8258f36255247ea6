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

using Objects = std::map<std::string, Json>;       // by name
using Names = std::map<std::string, std::string>;  // to ids

using cli::array_at;
using cli::text_at;

class Stack {
 public:
  Stack(Call& call, const Project& project, std::string name, const StackWish& wish)
      : api_(call.api),
        project_(project),
        name_(std::move(name)),
        wish_(wish),
        call_(call),
        builds_(call, project, std::vector<std::string>(wish.builds_quietly ? 1 : 0, "--quiet")) {
    if (wish_.services.empty()) wish_.services = in_order(project.section("services"));
  }

  Result<int> deploy() {
    const auto done = bring_up();
    if (done) return 0;
    if (!is_rolled_back_) return fail(done.error());
    wish_.warn(done.error().message);
    return kRolledBack;
  }

 private:
  Result<> bring_up() {
    TRYV(check());
    if (wish_.prunes) TRYV(prune());
    TRYV(make_networks());
    TRY(ids_.secrets, make_files("secrets"));
    TRY(ids_.configs, make_files("configs"));
    TRY(const Objects existing, services());
    for (const std::string& service : wish_.services) {
      TRYV(wait_for_dependencies(service));
      TRYV(put_service(service, existing));
    }
    if (!wish_.waits) return {};
    for (const std::string& service : wish_.services) TRYV(wait_for(service, "service_healthy"));
    return {};
  }

  // It comes first so that a renamed service can take over the ports of the old one.
  Result<> prune() {
    TRY(Objects existing, services());
    for (const YamlEntry& service : project_.section("services").entries)
      existing.erase(stack_name(name_, service.key));
    for (const auto& [name, service] : existing) {
      TRYV(remove(api_, "/services/" + text_at(service, {"ID"})));
      wish_.tell("Removing service " + name);
    }
    return {};
  }

  const YamlNode& service_node(const std::string& name) const {
    return *find_sorted(project_.section("services"), name);
  }

  Result<> check() {
    TRY(const Json info, get(api_, "/info"));
    if (text_at(info, {"Swarm", "ControlAvailable"}) != "true")
      return fail(Code::kUnavailable,
                  "this node is not a swarm manager. Use \"swarm init\" or \"swarm join\" to connect this "
                  "node to swarm and try again");
    const std::vector<std::string> refused = refused_in_stack(project_);
    if (!refused.empty())
      return fail(
          Code::kUnsupported,
          "the Compose file uses options that swarm services do not support:\n  " + join(refused, "\n  "));
    const std::vector<std::string> ignored = ignored_in_stack(project_);
    if (!ignored.empty())
      wish_.warn("Ignoring options that do not apply to swarm services: " + join(ignored, ", "));
    for (const std::string& warning : unsupported_in_stack(project_)) wish_.warn(warning);
    return {};
  }

  Result<> make_networks() {
    for (const YamlEntry& network : project_.section("networks").entries) {
      const std::string name = network.value.text_of("name");
      if (is_node_network(name)) continue;
      const auto found = get(api_, "/networks/" + url_encode(name) + "?scope=swarm");
      if (found) {
        network_names_[text_at(*found, {"Id"})] = name;
        continue;
      }
      if (found.error().code != Code::kNotFound) return fail(found.error());
      if (is_on(network.value, "external"))
        return fail(Code::kNotFound,
                    "network \"" + name + "\" is declared as external, but could not be found");
      TRY(const JsonObject request, stack_network_request(project_, name_, network.key));
      TRYV(post(api_, "/networks/create", request));
      wish_.tell("Creating network " + name);
    }
    return {};
  }

  Result<std::string> content_of(std::string_view section, const YamlEntry& file) const {
    if (!file.value.find("file") && !file.value.find("environment")) return file.value.text_of("content");
    if (file.value.find("file")) return wish_.read(file.value.text_of("file"));
    const std::string name = file.value.text_of("environment");
    const auto value = project_.variables.find(name);
    if (value != project_.variables.end()) return value->second;
    return fail(Code::kInvalid,
                std::string(section) + "." + file.key + ": environment variable " + name + " is not set");
  }

  // Returns the ID that the name had before the update. The engine rejects new content for an existing secret
  // or config, unless it has the label `panal.versions`.
  Result<std::string> put_file(const std::string& section, const YamlEntry& file, const Objects& existing) {
    const std::string kind = section.substr(0, section.size() - 1);
    const std::string name = file.value.text_of("name");
    const auto old = existing.find(name);
    if (is_on(file.value, "external")) {
      if (old != existing.end()) return text_at(old->second, {"ID"});
      return fail(Code::kNotFound,
                  kind + " \"" + name + "\" is declared as external, but could not be found");
    }
    TRY(const std::string content, content_of(section, file));
    const JsonObject request = stack_file_request(project_, name_, section, file.key, content);
    if (old == existing.end()) {
      TRY(const Json made, post(api_, "/" + section + "/create", request));
      wish_.tell("Creating " + kind + " " + name);
      return text_at(made, {"ID"});
    }
    std::string id = text_at(old->second, {"ID"});
    const auto updated =
        post(api_, "/" + section + "/" + id + "/update?version=" + version_of(old->second), request);
    if (updated) return id;
    return fail(updated.error().code,
                name + ": " + updated.error().message +
                    "; to deploy different content, give it a new name in the Compose file");
  }

  bool is_mounted(const std::string& section, const std::string& key) const {
    const auto names_it = [&](const YamlNode& use) { return use.text_of("source") == key; };
    return std::ranges::any_of(project_.section("services").entries, [&](const YamlEntry& service) {
      const YamlNode* uses = service.value.find(section);
      return uses && std::ranges::any_of(uses->items, names_it);
    });
  }

  Result<Names> make_files(const std::string& section) {
    Names ids;
    if (project_.section(section).entries.empty()) return ids;
    TRY(const Objects existing, list_by_name("/" + section));
    for (const YamlEntry& file : project_.section(section).entries) {
      const auto id = put_file(section, file, existing);
      if (id)
        ids[file.value.text_of("name")] = *id;
      else if (is_mounted(section, file.key))
        return fail(id.error());
      else
        wish_.warn("Skipping " + section + "." + file.key +
                   ", which no service mounts: " + id.error().message);
    }
    if (existing.empty()) return ids;
    // New content gets a new ID, and the old ID now refers to the previous version.
    TRY(const Objects current, list_by_name("/" + section));
    for (auto& [name, id] : ids) {
      if (const auto found = current.find(name); found != current.end()) id = text_at(found->second, {"ID"});
    }
    return ids;
  }

  static std::string version_of(const Json& object) {
    return std::to_string(cli::number_at(object, {"Version", "Index"}));
  }

  Result<Objects> services() { return list_by_name("/services?" + with_labels({kStackLabel + "=" + name_})); }

  Result<Objects> list_by_name(const std::string& path) {
    TRY(const Json listed, get(api_, path));
    Objects out;
    for (const Json& each : array_at(listed, {})) out[text_at(each, {"Spec", "Name"})] = each;
    return out;
  }

  // What others have made is left to the nodes, which pull it.
  Result<> prepare_image(const std::string& service, const std::string& image) {
    const YamlNode& node = service_node(service);
    if (!node.find("build")) return {};
    if (wish_.builds) return builds_.build(service);
    const bool is_here = get(api_, "/images/" + url_encode(image) + "/json").has_value();
    if (is_here && wish_.pull != "always") return {};
    if (project_.dialect == Dialect::kStack && node.find("image"))
      return build_if_unavailable(service, image);
    const bool is_pulled = node.find("image") && (wish_.pull == "always" || !wish_.may_build) &&
                           pull_image(call_, project_, service, true);
    if (is_pulled || (is_here && !wish_.may_build)) return {};
    if (wish_.may_build) return builds_.build(service);
    return fail(Code::kNotFound,
                "no such image: " + image + "; build it first, or run the command without --no-build");
  }

  // `docker stack deploy` ignores `build`. Building is a fallback for an image that the registry does not
  // have, and the deployment goes on without it, since the nodes may be able to pull the image.
  Result<> build_if_unavailable(const std::string& service, const std::string& image) {
    if (wish_.asks_registry && get(api_, "/distribution/" + image + "/json")) return {};
    if (const auto built = builds_.build(service); !built)
      wish_.warn(built.error().message + "; the nodes will try to pull " + image);
    return {};
  }

  // The swarm stores the ID of a network where the file has its name.
  Json with_network_names(Json spec) const {
    Json* networks = const_cast<Json*>(cli::find_at(spec, {"TaskTemplate", "Networks"}));
    if (!networks || !networks->is_array()) return spec;
    for (Json& network : networks->get_array()) {
      const auto name = network_names_.find(text_at(network, {"Target"}));
      if (name != network_names_.end()) network.get_object()["Target"] = name->second;
    }
    return spec;
  }

  // Keeps the parts of the current spec that the file does not determine.
  void carry_over(const std::string& service, const Json& spec, JsonObject& request) const {
    const auto wanted = wish_.recreate.find(service);
    const bool is_forced = wanted != wish_.recreate.end() && wanted->second == Recreate::kAlways;
    // Otherwise every deployment would replace the tasks that `service update --force` has made.
    request["TaskTemplate"].as_object()["ForceUpdate"] =
        cli::number_at(spec, {"TaskTemplate", "ForceUpdate"}) + (is_forced ? 1 : 0);
    keep_notation(with_network_names(spec), request);
    const bool has_known_image =
        text_at(spec, {"Labels", "com.docker.stack.image"}) == image_of(project_, service);
    if (wish_.pull == "missing" && has_known_image && !service_node(service).find("build"))
      request["TaskTemplate"].at("ContainerSpec").as_object()["Image"] =
          text_at(spec, {"TaskTemplate", "ContainerSpec", "Image"});
  }

  // The swarm changes a service while a rollout is in progress, such as the one that a new secret has
  // started.
  Result<Json> update_service(const std::string& service, Json current, const JsonObject& request) {
    const std::string path = "/services/" + text_at(current, {"ID"});
    for (int attempt = 1;; ++attempt) {
      JsonObject body = request;
      carry_over(service, cli::object_at(current, {"Spec"}), body);
      auto updated = post(api_, path + "/update?version=" + version_of(current), body);
      if (updated || attempt == kMaxUpdateAttempts) return updated;
      auto latest = get(api_, path);
      if (!latest || version_of(*latest) == version_of(current)) return updated;
      current = std::move(*latest);
    }
  }

  Result<> put_service(const std::string& service, const Objects& existing) {
    const std::string name = stack_name(name_, service);
    const auto old = existing.find(name);
    const bool is_new = old == existing.end();
    const auto wanted = wish_.recreate.find(service);
    if (!is_new && wanted != wish_.recreate.end() && wanted->second == Recreate::kNever) return {};
    const std::string image = image_of(project_, service);
    TRYV(prepare_image(service, image));
    TRY(const JsonObject request, stack_service_request(project_, name_, service, image, ids_));
    TRY(const Json response,
        is_new ? post(api_, "/services/create", request) : update_service(service, old->second, request));
    wish_.tell(is_new ? "Creating service " + name
                      : "Updating service " + name + " (id: " + text_at(old->second, {"ID"}) + ")");
    for (const Json& warning : array_at(response, {"Warnings"})) wish_.warn(str(warning));
    return {};
  }

  Result<> wait_for(const std::string& service, const std::string& condition) {
    StackServiceWait wait(api_, name_, service, wish_);
    auto done = wait.until(condition);
    is_rolled_back_ = wait.is_rolled_back();
    return done;
  }

  Result<> wait_for_dependencies(const std::string& service) {
    const YamlNode* all = service_node(service).find("depends_on");
    if (!all || wish_.rehearses || !wish_.takes_dependencies) return {};
    for (const YamlEntry& dependency : all->entries) {
      const std::string condition = dependency.value.text_of("condition");
      if (condition == "service_started" || !find_sorted(project_.section("services"), dependency.key))
        continue;
      const auto met = wait_for(dependency.key, condition);
      if (met) continue;
      if (dependency.value.text_of("required") != "false") return met;
      is_rolled_back_ = false;
      wish_.warn("optional dependency \"" + dependency.key + "\" failed to start: " + met.error().message);
    }
    return {};
  }

  const Api& api_;
  const Project& project_;
  std::string name_;
  StackWish wish_;
  const Call& call_;
  ImageBuilds builds_;
  StackIds ids_;
  std::map<std::string, std::string> network_names_;  // by ID
  bool is_rolled_back_ = false;                       // the service that was waited for last
};

}  // namespace

void tell_line(const std::string& line) {
  std::puts(line.c_str());
  std::fflush(stdout);
}

Result<int> deploy_stack(Call& call, const Project& project, const std::string& stack,
                         const StackWish& wish) {
  return Stack(call, project, stack, wish).deploy();
}

// What `stack rm` would take away.
static Result<int> rehearse_removal(const Api& api, const std::string& stack) {
  constexpr std::pair<const char*, const char*> kKinds[] = {
      {"Service", "/services?"}, {"Secret", "/secrets?"}, {"Config", "/configs?"}, {"Network", "/networks?"}};
  for (const auto& [kind, path] : kKinds) {
    TRY(const Json found, get(api, path + with_labels({kStackLabel + "=" + stack})));
    for (const Json& each : array_at(found, {})) {
      const std::string name = text_at(each, {"Spec", "Name"});
      tell(kind, name.empty() ? text_at(each, {"Name"}) : name, "Removed");
    }
  }
  return 0;
}

Result<int> remove_stack(Call& call, const std::string& stack) {
  if (manners().rehearses) return rehearse_removal(call.api, stack);
  return run_program(call, {"stack", "rm", stack});
}

}  // namespace panal::compose
