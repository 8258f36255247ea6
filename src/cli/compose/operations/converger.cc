#include "cli/compose/operations/converger.h"

#include <algorithm>

#include "base/text.h"
#include "cli/compose/operations/images.h"
#include "cli/compose/operations/startup.h"
#include "cli/compose/operations/subprocess.h"
#include "client/client.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"
#include "compose/print/config_hash.h"

namespace panal::compose {
namespace {

std::string label_of(const Json& resource, const std::string& name) {
  const Json* labels = resource.is_object() ? resource.get_object().if_contains("Labels") : nullptr;
  const Json* there = labels && labels->is_object() ? labels->get_object().if_contains(name) : nullptr;
  return there ? str(*there) : "";
}

// A worker does not know an overlay network until one of its containers attaches to it.
bool is_swarm_worker(const Api& api) {
  const auto info = get(api, "/info");
  return info && cli::text_at(*info, {"Swarm", "LocalNodeState"}) == "active" &&
         cli::text_at(*info, {"Swarm", "ControlAvailable"}) != "true";
}

}  // namespace

Result<> Up::make() {
  TRYV(choose_services());
  TRY(images_, ensure_images(call_, project_, names_, wish_));
  TRYV(make_networks());
  TRYV(make_volumes());
  if (!wish_.makes_containers) return {};
  TRYV(handle_orphans());
  return converge_all();
}

Result<> Up::choose_services() {
  const YamlNode& services = project_.section("services");
  for (const std::string& name : wish_.services) {
    if (!services.find(name)) return fail(Code::kNotFound, "no such service: " + name);
    wanted_.insert(name);
  }
  for (const auto& [name, count] : wish_.scale)
    if (!services.find(name)) return fail(Code::kNotFound, "no such service: " + name);
  std::set<std::string> needed = wanted_;
  std::vector<std::string> open(needed.begin(), needed.end());
  while (!open.empty() && wish_.takes_dependencies) {
    const YamlNode* all = service_node(open.back()).find("depends_on");
    open.pop_back();
    if (!all) continue;
    for (const YamlEntry& dependency : all->entries) {
      const bool is_there = find_sorted(services, dependency.key);
      if (!is_there && dependency.value.text_of("required") != "false")
        return fail(Code::kNotFound, "no such service: " + dependency.key);
      if (is_there && needed.insert(dependency.key).second) open.push_back(dependency.key);
    }
  }
  for (const std::string& name : in_order(services)) {
    if (wish_.services.empty() || needed.contains(name)) names_.push_back(name);
    if (wish_.services.empty()) wanted_.insert(name);
  }
  if (names_.empty()) return fail(Code::kInvalid, "no service selected");
  return check_container_names(services, names_);
}

Result<> Up::make_networks() {
  std::set<std::string> used;
  for (const std::string& name : names_)
    if (const YamlNode* networks = service_node(name).find("networks"))
      for (const YamlEntry& network : networks->entries) used.insert(network.key);
  for (const YamlEntry& network : project_.section("networks").entries)
    if (call_.wish.keeps_unused || used.contains(network.key)) TRYV(make_network(network.key));
  return {};
}

Result<> Up::make_network(const std::string& key) {
  const YamlNode& network = *project_.section("networks").find(key);
  const std::string name = network.text_of("name");
  const auto found = get(api_, "/networks/" + url_encode(name));
  const JsonObject request = network_request(project_, key, sha256);
  if (found) {
    if (is_on(network, "external")) return {};
    if (label_of(*found, label::kNetwork) != key)
      return fail(Code::kConflict, "network " + name + " was found but has incorrect label " +
                                       label::kNetwork + " set to \"" + label_of(*found, label::kNetwork) +
                                       "\" (expected: \"" + key + "\")");
    if (label_of(*found, label::kProject) != project_.name)
      warn("a network with name " + name + " exists but was not created for project \"" + project_.name +
           "\".\nSet `external: true` to use an existing network");
    const std::string hash = label_of(*found, label::kHash);
    if (hash.empty() || is_current_network(project_, key, hash, sha256)) return {};
    // Its containers are made anew: an address or an alias may be another one now.
    TRY(const std::vector<Container> containers, containers_of(api_, project_.name));
    for (const Container& container : containers) {
      const YamlNode* service = project_.section("services").find(container.service);
      if (!service || !below(*service, {"networks", key})) continue;
      TRYV(stop_container(api_, container, service, wish_.seconds_to_stop));
      TRYV(post(api_, "/networks/" + url_encode(name) + "/disconnect",
                JsonObject{{"Container", container.id}, {"Force", true}}));
      recreated_.insert(container.service);
    }
    TRYV(remove(api_, "/networks/" + url_encode(name)));
    tell("Network", name, "Removed");
  } else if (found.error().code != Code::kNotFound) {
    return fail(found.error());
  } else if (is_on(network, "external")) {
    if (is_swarm_worker(api_)) return {};
    return fail(Code::kNotFound, "network " + name + " declared as external, but could not be found");
  }
  TRYV(post(api_, "/networks/create", request));
  tell("Network", name, "Created");
  return {};
}

Result<> Up::make_volumes() {
  for (const YamlEntry& volume : project_.section("volumes").entries) {
    const std::string name = volume.value.text_of("name");
    const auto found = get(api_, "/volumes/" + url_encode(name));
    const JsonObject request = volume_request(project_, volume.key, sha256);
    if (found) {
      if (is_on(volume.value, "external")) continue;
      const std::string owner = label_of(*found, label::kProject);
      if (owner != project_.name) {
        warn("volume \"" + name + "\" already exists but was " +
             (owner.empty() ? "not created by Docker Compose" : "created for project \"" + owner + "\"") +
             ". Use `external: true` to use an existing volume");
        continue;
      }
      const std::string hash = label_of(*found, label::kHash);
      if (hash.empty() || hash == str(request.at("Labels").at(label::kHash))) continue;
      if (!wish_.replaces_volumes) {
        warn("volume \"" + name +
             "\" does not match its configuration in the Compose file and was left unchanged. Pass --yes to "
             "recreate it, which deletes its data");
        continue;
      }
      TRY(const std::vector<Container> containers, containers_of(api_, project_.name));
      TRYV(stop_all(api_, containers, project_.section("services"), wish_.seconds_to_stop));
      TRYV(all_at_once(containers,
                       [&](const Container& container) { return remove_container(api_, container, false); }));
      TRYV(remove(api_, "/volumes/" + url_encode(name)));
    } else if (found.error().code != Code::kNotFound) {
      return fail(found.error());
    } else if (is_on(volume.value, "external")) {
      return fail(Code::kNotFound, "external volume \"" + name + "\" not found");
    }
    TRYV(post(api_, "/volumes/create", request));
    tell("Volume", name, "Created");
  }
  return {};
}

Result<> Up::handle_orphans() {
  TRY(std::vector<Container> orphans, containers_of(api_, project_.name));
  std::erase_if(orphans, [&](const Container& container) {
    return container.is_one_off || find_sorted(project_.section("services"), container.service) ||
           project_.disabled.find(container.service);
  });
  if (orphans.empty()) return {};
  if (wish_.removes_orphans) {
    TRYV(stop_all(api_, orphans, project_.section("services"), wish_.seconds_to_stop));
    return all_at_once(orphans,
                       [&](const Container& container) { return remove_container(api_, container, false); });
  }
  const auto ignored = project_.variables.find("COMPOSE_IGNORE_ORPHANS");
  if (ignored != project_.variables.end() && (ignored->second == "1" || ignored->second == "true")) return {};
  std::vector<std::string> names;
  for (const Container& container : orphans) names.push_back(container.name);
  warn("Found orphan containers ([" + join(names, " ") +
       "]) for this project. If you removed or renamed this service in your compose file, you can run this "
       "command with the --remove-orphans flag to clean it up.");
  return {};
}

int Up::count_of(const std::string& service) const {
  if (const auto own = wish_.scale.find(service); own != wish_.scale.end()) return own->second;
  const YamlNode& node = service_node(service);
  if (node.find("scale")) return static_cast<int>(number_at(node, "scale"));
  const YamlNode* replicas = below(node, {"deploy", "replicas"});
  return replicas ? static_cast<int>(number_of(*replicas)) : 1;
}

Result<> Up::converge_all() {
  TRY(containers_, containers_by_service(api_, project_.name));
  for (const auto& [name, containers] : containers_)
    for (const Container& container : containers) running_[name].push_back({container.id, container.name});
  for (const std::string& name : names_)
    if (const YamlNode* all = service_node(name).find("depends_on"))
      for (const YamlEntry& dependency : all->entries)
        if (is_on(dependency.value, "restart")) restarts_with_.emplace(dependency.key, name);
  for (const std::string& name : names_) TRYV(converge(name));
  if (recreated_.empty() || !wish_.starts_containers) return {};
  const std::set<std::string> selected(names_.begin(), names_.end());
  for (const std::string& name : in_order(project_.section("services"))) {
    if (selected.contains(name) || !has_lost_namespace(name)) continue;
    TRY(auto image, ensure_images(call_, project_, {name}, UpWish{}));
    images_.merge(image);
    wish_.scale.emplace(name, static_cast<int>(containers_[name].size()));
    recreated_.insert(name);
    adopted_.push_back(name);
    TRYV(converge(name));
  }
  return {};
}

// A running container that joined a namespace of a replaced container cannot reach it any more, and it could
// not start again, because it refers to the old container's ID.
bool Up::has_lost_namespace(const std::string& name) {
  const std::vector<Container>& containers = containers_[name];
  if (std::ranges::find(containers, "running", &Container::state) == containers.end()) return false;
  for (const std::string_view field : {"network_mode", "ipc", "pid"}) {
    const std::string mode = service_node(name).text_of(field);
    if (mode.starts_with("service:") && recreated_.contains(mode.substr(8))) return true;
  }
  return false;
}

Result<> Up::converge(const std::string& name) {
  const YamlNode service = with_containers(service_node(name), running_);
  Target target;
  target.count = count_of(name);
  target.hash = sha256(hashed_service(service));
  target.hash_of_newer = sha256(hashed_service(service, HashedAs::kCompose5));
  target.hash_of_older = sha256(hashed_service(service, HashedAs::kPanal05));
  target.image_id = images_[name];
  target.recreate = wanted_.contains(name) ? wish_.recreate : wish_.recreate_dependencies;
  if (recreated_.contains(name)) target.recreate = Recreate::kAlways;
  const Changes changes = changes_of(containers_[name], target);

  TRYV(all_at_once(changes.remove, [&](const Container& container) -> Result<> {
    TRYV(stop_container(api_, container, &service_node(name), wish_.seconds_to_stop));
    return remove_container(api_, container, false);
  }));
  std::vector<Running>& running = running_[name];
  running.clear();
  if (!changes.recreate.empty()) TRYV(stop_dependents(name));
  for (const Container& old : changes.recreate) {
    TRY(const Container made, create(name, old.number, &old));
    running.push_back({made.id, made.name});
    recreated_.insert(name);
  }
  for (const Container& container : changes.keep) running.push_back({container.id, container.name});
  for (const int number : changes.create) {
    TRY(const Container made, create(name, number, nullptr));
    running.push_back({made.id, made.name});
  }
  return {};
}

// Services with `depends_on.restart` stop before their dependency is replaced, and start() starts them again.
// As in Docker Compose, this applies only to the selected services.
Result<> Up::stop_dependents(const std::string& name) {
  const auto [first, last] = restarts_with_.equal_range(name);
  for (auto dependent = first; dependent != last; ++dependent) {
    std::vector<Container>& containers = containers_[dependent->second];
    TRYV(all_at_once(containers, [&](const Container& container) {
      return stop_container(api_, container, &service_node(dependent->second), wish_.seconds_to_stop);
    }));
    for (Container& container : containers)
      if (container.state != "created") container.state = "exited";
  }
  return {};
}

// The new one is made beside the old one, so that a request that is refused leaves all as it was.
Result<Container> Up::create(const std::string& name, int number, const Container* replaced) {
  ContainerWish wish;
  wish.service = name;
  wish.number = number;
  wish.name = container_name(project_, name, number);
  wish.image_id = images_[name];
  const YamlNode service = with_containers(service_node(name), running_);
  wish.hash = sha256(hashed_service(service));
  if (replaced) {
    wish.replaces = name + "-" + std::to_string(number);
    if (!wish_.renews_anonymous_volumes) {
      TRY(wish.anonymous_volumes, anonymous_volumes_of(api_, replaced->id));
    }
  }
  TRY(const JsonObject body, container_request(project_, service, wish, running_));
  const std::string first_name = replaced ? replaced->id.substr(0, 12) + "_" + wish.name : wish.name;
  const std::string platform = service.text_of("platform");
  const std::string query =
      "?name=" + url_encode(first_name) + (platform.empty() ? "" : "&platform=" + url_encode(platform));
  TRY(const Json made, post(api_, "/containers/create" + query, body));
  Container out;
  out.id = str(made.at("Id"));
  out.name = wish.name;
  out.service = name;
  out.number = number;
  if (replaced) {
    TRYV(stop_container(api_, *replaced, &service_node(name), wish_.seconds_to_stop));
    TRYV(remove(api_, "/containers/" + replaced->id + "?force=1"));
    TRYV(post(api_, "/containers/" + out.id + "/rename?name=" + url_encode(wish.name)));
  }
  tell("Container", wish.name, replaced ? "Recreated" : "Created");
  return out;
}

Result<std::string> Up::create_one_off(ContainerWish wish) {
  const std::string& name = wish.service;
  if (wish.name.empty()) wish.name = project_.name + "-" + name + "-run-" + wish.slug.substr(0, 12);
  wish.image_id = images_[name];
  TRY(containers_, containers_by_service(api_, project_.name));
  for (const auto& [other, containers] : containers_)
    for (const Container& container : containers) running_[other].push_back({container.id, container.name});
  const YamlNode service = with_containers(service_node(name), running_);
  wish.hash = sha256(hashed_service(service));
  TRY(JsonObject body, container_request(project_, service, wish, running_));
  // The process must see the end of its input when the client's input ends.
  body["AttachStdin"] = is_on(service, "stdin_open");
  body["StdinOnce"] = is_on(service, "stdin_open");
  const std::string platform = service.text_of("platform");
  const std::string query =
      "?name=" + url_encode(wish.name) + (platform.empty() ? "" : "&platform=" + url_encode(platform));
  TRY(const Json made, post(api_, "/containers/create" + query, body));
  const std::string id = cli::text_at(made, {"Id"});
  TRYV(place_files(api_, id, project_, service));
  return id;
}

Result<> Up::start(const std::atomic<bool>* cancelled) const {
  StartOptions options{.services = names_,
                       .ignores_other_services = true,
                       .timeout_seconds = wish_.wait_timeout_seconds,
                       .cancelled = cancelled};
  options.services.insert(options.services.end(), adopted_.begin(), adopted_.end());
  return start_services(api_, project_, options);
}

Result<> Up::wait() const { return wait_until_up(api_, project_, names_, wish_.wait_timeout_seconds); }

}  // namespace panal::compose
