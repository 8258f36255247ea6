#include "migration/cutover.h"

#include <fmt/core.h>

#include <future>

#include "base/json_indent.h"
#include "base/text.h"
#include "client/containers.h"
#include "client/swarm.h"
#include "migration/changes.h"
#include "migration/docker_secrets.h"
#include "migration/docker_state.h"
#include "migration/docker_swarm.h"
#include "migration/expectations.h"
#include "migration/findings.h"
#include "migration/image_transfer.h"
#include "migration/survey_reader.h"
#include "migration/swarm_slots.h"
#include "sys/tls/sha256_digest.h"

namespace panal::migration {

static constexpr int64_t kMinFreeBytes = 128 << 20;
static constexpr int kMaxStopRounds = 3;

static Result<> write_settings(const Settings& settings) {
  TRYV(make_dirs("/etc/panal", 0755));
  TRYV(write_file_atomic(kOptionsFile, format_options_file(settings.flags), 0644));
  // The address of a proxy may have a password.
  return write_file_atomic(kSettingsFile, format_json_indented(settings.file, "  ") + "\n",
                           settings.file.contains("proxies") ? 0600 : 0644);
}

Cutover::Cutover(const Host& host, Layout layout, Options options)
    : host_(host),
      layout_(std::move(layout)),
      options_(std::move(options)),
      journal_(layout_.journal),
      docker_(Host::connect(journal_.docker_socket)) {}

Result<> Cutover::read_docker() {
  TRY(inventory_, read_inventory(docker_, options_.scope));
  TRY(matched_skips_, skip_objects(inventory_, options_.skip));
  return {};
}

Result<> Cutover::survey_host() {
  TRY(survey_, read_docker_survey(host_, layout_, inventory_, options_.skip));
  plan_ = plan_migration(survey_, options_.skip);
  matched_skips_.merge(plan_.matched_skips);
  return {};
}

Result<Report> Cutover::examine() {
  TRYV(read_docker());
  TRY(Report report, migration::examine(host_, layout_, inventory_, options_));
  TRYV(survey_host());
  std::ranges::copy(plan_.blockers, std::back_inserter(report.blockers));
  std::ranges::copy(plan_.notes, std::back_inserter(report.notes));
  report.matched_skips.assign(matched_skips_.begin(), matched_skips_.end());
  report.node_id = node_id();
  if (!node_id().empty()) report.certificate_issued = docker_certificate_time(journal_);
  if (!inventory_.swarm) return report;
  report.certificate_seconds =
      Duration(int_at(inventory_.swarm->cluster, {"Spec", "CAConfig", "NodeCertExpiry"})) / 1s;
  report.docker_ca = string_at(inventory_.swarm->cluster, {"TLSInfo", "TrustRoot"});
  for (const Json& node : inventory_.swarm->nodes) {
    const std::string manager = string_at(node, {"ManagerStatus", "Addr"});
    // A manager may list its own address as 0.0.0.0.
    std::string address =
        manager.empty() ? string_at(node, {"Status", "Addr"}) : manager.substr(0, manager.rfind(':'));
    std::erase_if(address, [](char c) { return c == '[' || c == ']'; });
    report.nodes.push_back({.id = id_of(node),
                            .hostname = display_name(node),
                            .address = address,
                            .manager_address = manager,
                            .is_ready = string_at(node, {"Status", "State"}) == "ready"});
  }
  std::ranges::sort(report.nodes, {}, &SwarmNode::hostname);
  for (const Json& service : inventory_.swarm->services)
    report.service_images[display_name(service)] =
        string_at(service, {"Spec", "TaskTemplate", "ContainerSpec", "Image"});
  return report;
}

Result<> Cutover::prepare(const Json& swarm) {
  journal_.first_manager = string_at(swarm, {"FirstManager"});
  journal_.first_manager_address = string_at(swarm, {"FirstManagerAddr"});
  journal_.docker_ca = string_at(swarm, {"DockerCA"});
  journal_.ssh_hosts = string_map_at(swarm, {"SSHHosts"});
  journal_.rollback_deadline = int_at(swarm, {"RollbackDeadline"});
  host_.report("Starting Panal next to Docker");
  TRYV(host_.run({"save-settings"}));
  TRYV(journal_.save());
  // Until Docker has stopped, Panal must stay away from its networks and its firewall rules.
  TRYV(write_settings({.file = {{"data-root", journal_.data_root},
                                {"bridge", "none"},
                                {"iptables", false},
                                {"ip6tables", false},
                                {"ip-forward", false},
                                {"docker-mounts", false}}}));
  TRYV(host_.run({"install"}));
  TRY(const auto objects, list_panal_objects(host_, journal_.data_root));
  if (!objects.empty()) return fail(Code::kConflict, "Panal already has " + summarize_names(objects));
  journal_.owns_panal = true;
  TRYV(remove_tree(journal_.staging_dir()));
  TRYV(make_dirs(journal_.staging_dir()));
  TRYV(sync_file_system(journal_.data_root));
  TRYV(journal_.save());
  return copy_data();
}

Result<> Cutover::copy_images() {
  size_t number = 0;
  for (const Json& image : inventory_.images) {
    const std::string name = display_name(image);
    const int64_t size = int_at(image, {"Size"});
    const std::string names =
        id_of(image) + string_at(image, {"RepoTags"}) + string_at(image, {"RepoDigests"});
    ++number;
    if (!copied_images_.insert(names).second) continue;
    host_.report(fmt::format("Copying image {} of {}: {} ({})", number, inventory_.images.size(), name,
                             human_size(static_cast<double>(size))));
    // A full disk would hurt the containers that Docker still runs.
    if (free_bytes_at(journal_.data_root) < kMinFreeBytes)
      return fail(Code::kUnavailable, journal_.data_root + " is almost full");
    TRY(image_ids_[id_of(image)], about("image", name, transfer_image(docker_, host_.panal(), image)));
  }
  return {};
}

Result<> Cutover::copy_secrets() {
  JsonArray unread;
  for (const Json& secret : inventory_.swarm->secrets) {
    if (const auto given = options_.secrets.find(display_name(secret)); given != options_.secrets.end())
      secrets_[id_of(secret)] = given->second;
    else if (!string_at(secret, {"Spec", "Templating", "Name"}).empty())
      return fail(Code::kConflict, "the templated secret " + display_name(secret) + " has just been created");
    if (!secrets_.contains(id_of(secret))) unread.push_back(secret);
  }
  TRY(unlock_key_, docker_.swarm().unlock_key());
  if (unread.empty()) return {};
  host_.report("Reading the secrets");
  TRY(auto contents, read_secrets(docker_, node_id(), unread));
  secrets_.merge(contents);
  return {};
}

Result<> Cutover::copy_data() {
  TRYV(read_docker());
  TRYV(copy_images());
  if (files_.empty() && !inventory_.containers.empty()) host_.report("Copying the containers' files");
  for (const Json& container : inventory_.containers) {
    ContainerFiles& files =
        files_.try_emplace(id_of(container), host_, journal_, id_of(container)).first->second;
    auto copied = files.read_from_docker(container);
    if (copied) copied = files.copy_layer();
    // A container may be removed at any time.
    if (!copied && docker_.containers().inspect(id_of(container)))
      return about("container", display_name(container), copied);
  }
  for (const Json& volume : inventory_.volumes) {
    const std::string name = display_name(volume);
    if (!has_local_data(volume) || !needs_copy(journal_, name)) continue;
    if (!journal_.copied_volumes.contains(name)) host_.report("Copying volume " + name);
    TRYV(about("volume", name, volumes_.copy_ahead(name)));
  }
  if (inventory_.swarm) TRYV(copy_secrets());
  // Otherwise, the first sync during the downtime would write all of this.
  return sync_file_system(journal_.data_root);
}

Result<> Cutover::pause_swarm() {
  swarm_.emplace(host_, *inventory_.swarm);
  if (!unlock_key_.empty()) journal_.unlock_key_digest = sha256_hex(unlock_key_);
  journal_.manager_count = int_at(inventory_.info, {"Swarm", "Managers"});
  journal_.placements = find_placements(*inventory_.swarm);
  journal_.working_services = find_working_services(*inventory_.swarm);
  for (const auto& [id, placement] : journal_.placements) {
    const Json& service = *find_by_id(inventory_.swarm->services, id);
    journal_.constraints[display_name(service)] = {describe_constraints(service, inventory_.swarm->nodes),
                                                   placement, data_sources_of(service)};
  }
  journal_.availability = find_undrained_nodes(*inventory_.swarm);
  TRYV(journal_.save());
  for (const auto& [id, availability] : journal_.availability) TRYV(set_availability(docker_, id, "pause"));
  return {};
}

Result<> Cutover::arm() {
  TRYV(copy_data());
  for (const Json& container : inventory_.containers)
    if (is_active(container) && bool_at(container, {"HostConfig", "AutoRemove"}))
      return fail(Code::kConflict,
                  "container " + display_name(container) + " has just been started with --rm");
  TRYV(survey_host());
  if (!plan_.blockers.empty()) return fail(Code::kConflict, plan_.blockers[0].reason);
  if (!node_id().empty()) {
    TRY(membership_, read_membership(journal_, inventory_.info));
  }
  journal_.skipped = inventory_.skipped;
  for (const JsonArray* containers : {&inventory_.containers, &inventory_.other_containers})
    for (const Json& container : *containers) {
      if (is_task_container(container)) continue;
      (is_active(container) ? journal_.running : journal_.stopped).insert(id_of(container));
      if (bool_at(container, {"State", "Paused"})) journal_.paused.insert(id_of(container));
    }
  std::ranges::copy_if(inventory_.containers, std::back_inserter(running_), is_active);
  journal_.working_containers = find_working_containers(running_);
  journal_.units = plan_.units_to_start;

  host_.report("Disabling Docker's units");
  TRYV(journal_.advance(Phase::kSwitching));
  TRYV(disable_docker());
  return inventory_.swarm ? pause_swarm() : Result<>{};
}

// The migration would lose an object that Docker has accepted since the last reading.
Result<> Cutover::check_nothing_was_added() const {
  const auto changed = [](const std::string& what) {
    return fail(Code::kConflict, what + " was changed while the containers were stopping");
  };
  TRY(const JsonArray containers, read_list(docker_, "/containers/json?all=1"));
  for (const Json& container : containers)
    if (!find_at(container, {"Labels", "com.docker.swarm.task.id"}) &&
        !find_by_id(inventory_.containers, id_of(container)) &&
        !find_by_id(inventory_.other_containers, id_of(container)))
      return changed("container " + strings_at(container, {"Names"}).at(0).substr(1));
  if (!inventory_.swarm) return {};
  TRY(Inventory now, read_inventory(docker_, Scope::kSwarm));
  TRYV(skip_objects(now, options_.skip));
  for (const auto list : {&SwarmInventory::services, &SwarmInventory::secrets, &SwarmInventory::configs})
    for (const Json& object : (*now.swarm).*list)
      if (const Json* before = find_by_id((*inventory_.swarm).*list, id_of(object));
          !before || before->at("Spec") != object.at("Spec"))
        return changed(display_name(object));
  return {};
}

// A job that has completed since the last reading must not run again under either engine.
Result<> Cutover::find_completed_containers() {
  for (const Json& container : running_) {
    const std::string id = id_of(container);
    TRY(const Json now, about("container", display_name(container), docker_.containers().inspect_raw(id)));
    if (!has_completed(now)) continue;
    journal_.running.erase(id);
    journal_.paused.erase(id);
    journal_.stopped.insert(id);
    std::erase_if(journal_.working_containers,
                  [&id](const Expectation& expected) { return expected.id == id; });
  }
  return {};
}

Result<> Cutover::read_final_state() {
  for (const Json& container : running_) final_[id_of(container)];
  TRYV(for_each_container(running_, [this](const Json& container) -> Result<> {
    Json& stopped = final_.at(id_of(container));
    TRY(stopped, docker_.containers().inspect_raw(id_of(container)));
    return files_.at(id_of(container)).read_from_docker(stopped);
  }));
  TRY(JsonArray volumes, read_volumes(docker_));
  inventory_.volumes.clear();
  for (Json& volume : volumes) {
    if (journal_.skipped.contains("volume/" + display_name(volume))) continue;
    if (has_local_data(volume)) journal_.volumes.insert(display_name(volume));
    inventory_.volumes.push_back(std::move(volume));
  }
  return journal_.save();
}

Result<> Cutover::stop_containers() {
  // A commit needs Panal's daemon for longer.
  const bool needs_panal = std::ranges::any_of(
      running_, [this](const Json& container) { return !files_.at(id_of(container)).has_layer_directory(); });
  if (!needs_panal) TRYV(host_.run({"stop-panal"}));
  TRYV(find_completed_containers());
  journal_.has_stopped = true;
  TRYV(journal_.save());
  host_.report("Stopping the containers");
  JsonArray active = active_containers(inventory_);
  // A task may have been about to start, and another program may start its container again.
  for (int round = 0; !active.empty(); ++round) {
    if (round == kMaxStopRounds)
      return fail(Code::kConflict, "another program keeps starting the container " + display_name(active[0]));
    TRYV(migration::stop_containers(docker_, active));
    active.clear();
    TRY(const auto listed, docker_.containers().list({}));
    for (const client::ContainerSummary& summary : listed)
      if (auto container = docker_.containers().inspect_raw(summary.id); container && is_active(*container))
        active.push_back(std::move(*container));
  }
  TRYV(check_nothing_was_added());
  TRYV(read_final_state());
  if (needs_panal) TRYV(host_.run({"stop-panal"}));
  return {};
}

// Returns the container's state after the stop, with the addresses that it had before.
Json Cutover::to_import(const Json& container) const {
  const auto stopped = final_.find(id_of(container));
  Json out = stopped == final_.end() ? container : stopped->second;
  JsonObject networks = object_at(container, {"NetworkSettings", "Networks"});
  for (auto& [name, endpoint] : networks) {
    // While a container runs, Docker shows a dynamic address on an overlay network as a requested one.
    endpoint.as_object()["IPAMConfig"] = object_at(out, {"NetworkSettings", "Networks", name, "IPAMConfig"});
    // Panal derives such a MAC address from the IP address, and keeps any other.
    const std::string requested = string_at(out, {"NetworkSettings", "Networks", name, "MacAddress"});
    if (string_at(endpoint, {"MacAddress"}).starts_with("02:42:") &&
        string_at(out, {"Config", "MacAddress"}).empty())
      endpoint.as_object()["MacAddress"] = requested;
    if (const std::string mac = string_at(out, {"Config", "MacAddress"});
        !mac.empty() && name == string_at(out, {"HostConfig", "NetworkMode"}))
      endpoint.as_object()["MacAddress"] = mac;
  }
  out.at("NetworkSettings").as_object()["Networks"] = std::move(networks);

  // Compose compares its label with the image. The label may have a manifest's digest, which the copy
  // changes.
  if (const Json* label = find_at(out, {"Config", "Labels", "com.docker.compose.image"}))
    *const_cast<Json*>(label) = string_at(out, {"Image"});
  for (const Json* id : {find_at(out, {"Image"}), find_at(out, {"Config", "Image"}),
                         find_at(out, {"Config", "Labels", "com.docker.compose.image"})})
    if (const auto found = id ? image_ids_.find(str(*id)) : image_ids_.end(); found != image_ids_.end())
      *const_cast<Json*>(id) = found->second;
  return out;
}

bool Cutover::has_static_overlay_address() const {
  const auto is_static = [this](const auto& network) {
    return !string_at(network.value(), {"IPAMConfig", "IPv4Address"}).empty() &&
           !find_by_id(inventory_.networks, string_at(network.value(), {"NetworkID"}));
  };
  return std::ranges::any_of(running_, [&](const Json& container) {
    const Json imported = to_import(container);
    return std::ranges::any_of(object_at(imported, {"NetworkSettings", "Networks"}), is_static);
  });
}

// Docker does not show the gateway that it has chosen from an IP range, and Panal would choose another.
static void add_gateways(Json& network, const JsonArray& containers) {
  if (array_at(network, {"IPAM", "Config"}).empty()) return;
  const std::string name = display_name(network);
  JsonArray& pools = network.at("IPAM").at("Config").as_array();
  const auto gateway_key = [](const Json& pool) -> std::string_view {
    return string_at(pool, {"Subnet"}).contains(':') ? "IPv6Gateway" : "Gateway";
  };
  for (Json& pool : pools) {
    if (string_at(pool, {"IPRange"}).empty() || std::ranges::count(pools, gateway_key(pool), gateway_key) > 1)
      continue;
    for (const Json& container : containers)
      if (string_at(pool, {"Gateway"}).empty())
        pool.as_object()["Gateway"] =
            string_at(container, {"NetworkSettings", "Networks", name, gateway_key(pool)});
  }
}

Result<> Cutover::import_networks() const {
  // The default bridge first gives up the subnet that it has chosen, and a configuration precedes its users.
  JsonArray networks = inventory_.networks;
  std::ranges::stable_sort(networks, {}, [](const Json& network) {
    return std::pair(display_name(network) != "bridge", !bool_at(network, {"ConfigOnly"}));
  });
  for (Json& network : networks) {
    add_gateways(network, running_);
    TRYV(about("network", display_name(network), host_.panal().post("/panal/import/networks", network)));
  }
  return {};
}

Result<> Cutover::switch_engines() {
  host_.report("Stopping Docker");
  std::vector<std::string> bridges;
  std::ranges::transform(survey_.bridges, std::back_inserter(bridges), &HostBridge::name);
  auto docker_stopped = std::async(
      std::launch::async, [&] { return stop_docker(host_, journal_, bridges, plan_.bridges_to_delete); });
  TRYV(for_each_container(
      running_, [this](const Json& container) { return files_.at(id_of(container)).copy_layer(); }));
  TRYV(write_settings(*layout_.settings));
  TRYV(docker_stopped.get());

  host_.report("Moving the volumes");
  TRYV(volumes_.move_to_panal());
  journal_.has_served = true;
  TRYV(journal_.save());

  host_.report("Starting Panal");
  TRYV(host_.run({"start-panal"}));
  host_.report("Importing the networks, volumes and containers");
  TRYV(import_networks());
  for (const Json& volume : inventory_.volumes)
    TRYV(about("volume", display_name(volume), host_.panal().post("/panal/import/volumes", volume)));
  TRYV(volumes_.restore_empty_volumes());
  return for_each_container(inventory_.containers, [this](const Json& container) -> Result<> {
    TRYV(host_.panal().post("/panal/import/containers", to_import(container)));
    return files_.at(id_of(container)).install();
  });
}

Result<Json> Cutover::create_swarm() {
  host_.report("Creating the swarm");
  return swarm_->create(membership_, unlock_key_, secrets_);
}

Result<> Cutover::join_swarm(const std::string& token) {
  host_.report("Joining the swarm");
  JsonObject request = membership_;
  request["JoinToken"] = token;
  request["RemoteAddrs"] = JsonArray{Json(journal_.first_manager_address)};
  return host_.panal().swarm().join(request);
}

Result<> Cutover::create_services(const JsonObject& registry_auth) {
  host_.report("Starting the services");
  return swarm_->create_services(registry_auth, image_ids_);
}

Result<> Cutover::start_containers(Duration timeout) {
  JsonArray to_start;
  std::ranges::copy_if(running_, std::back_inserter(to_start),
                       [this](const Json& container) { return journal_.running.contains(id_of(container)); });
  if (to_start.empty()) return {};
  host_.report("Starting the containers");
  return migration::start_containers(host_.panal(), to_start, timeout);
}

static Result<> pause_unless_completed(const client::Client& engine, const std::string& id) {
  auto paused = engine.containers().pause(id);
  return paused || !has_completed(engine.containers().inspect_raw(id).value_or(nullptr)) ? paused
                                                                                         : Result<>{};
}

Result<> Cutover::verify(Duration timeout) {
  host_.report("Waiting until everything that worked before works again");
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  if (swarm_) TRYV(swarm_->await_services(timeout));
  TRYV(as_result(await_containers(host_, host_.panal(), journal_.working_containers,
                                  deadline - std::chrono::steady_clock::now())));
  for (const Json& container : running_)
    if (journal_.paused.contains(id_of(container)))
      TRYV(pause_unless_completed(host_.panal(), id_of(container)));
  if (swarm_) TRYV(swarm_->restore_paused_nodes());

  TRY(const Inventory panal, read_inventory(host_.panal(), options_.scope));
  TRY(const HostSurvey after, read_survey(host_, journal_, panal));
  TRYV(as_result(find_losses(survey_, after)));
  TRYV(host_.start_units(journal_.units));
  TRYV(save_baseline(panal));
  TRYV(sync_file_system(journal_.data_root));
  return journal_.is_follower() ? journal_.advance(Phase::kFollowing) : Result<>{};
}

}  // namespace panal::migration
