#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "base/text.h"
#include "ca/http_ingress/local_store.h"
#include "container/start_order.h"
#include "engine/images/pull.h"
#include "engine/networks/properties.h"
#include "image/reference.h"
#include "model/labels.h"
#include "recovery/node/ledger.h"
#include "recovery/node/project_files.h"
#include "recovery/node/standalone.h"
#include "recovery/node/standalone_format.h"
#include "swarm/spec/rehearsal.h"

namespace panal {
namespace {

// Unlike a label, an annotation cannot come from an image.
constexpr const char* kRehearsalAnnotation = "panal.rehearsal";
constexpr const char* kConfigHashLabel = "com.docker.compose.config-hash";
constexpr const char* kIncompleteHash = "incomplete";
// It counts from the start of the dependency.
constexpr Duration kDependencyHealthTimeout = 2min;

// Keeps the settings, the issuer and the certificates that the node has already.
Task<Result<>> restore_ingress(LocalCertificateStore& store, const StandaloneState& state) {
  const bool takes_settings = state.ingress.is_configured && !store.settings().is_configured;
  CertificateChanges changes;
  if (state.issuer && !store.issuer()) {
    changes.issuer = state.issuer;
    changes.issuer->meta.version = 0;
  } else if (state.issuer && takes_settings) {
    changes.issuer = *store.issuer();
    changes.issuer->account.dns_credentials = state.issuer->account.dns_credentials;
    changes.issuer->account.binding = state.issuer->account.binding;
  }
  for (HostCertificate host : state.certificates) {
    if (store.find_host(host.meta.id)) continue;
    host.meta.version = 0;
    host.is_routed = false;
    host.internal = {};
    host.acme.order.reset();
    changes.hosts.push_back(std::move(host));
  }
  if (!changes.empty()) CO_TRYV(co_await store.commit(std::move(changes)));
  if (!takes_settings) co_return Result<>{};
  co_return co_await store.set_settings(state.ingress);
}

// Returns the image's ID, which is another one on a machine of another platform.
Task<Result<std::string>> obtain_saved_image(const BackupEngine& engine, const StandaloneImage& image) {
  if (engine.images.catalog().get(image.id)) co_return image.id;
  Result<std::string> id =
      fail(Code::kNotFound, fmt::format("its image {} ({}) is missing: load it", image.reference, image.id));
  for (const std::string& digest : image.digests) {
    if (const auto local = engine.images.find(digest); local && image.platform.empty())
      co_return (*local)->id;
    CO_TRY(ImageRef ref, parse_tagged_reference(digest));
    PullOptions options;
    options.platform_requested = !image.platform.empty();
    if (options.platform_requested) {
      CO_TRY(options.platform, parse_platform(image.platform));
    }
    id = co_await engine.puller.pull(std::move(ref), std::move(options), {});
    if (id) break;
    id.error().message += fmt::format("; if the registry needs a login, run `panal pull {}`", digest);
  }
  co_return id;
}

Endpoint disconnected_endpoint(const Endpoint& old) {
  Endpoint endpoint;
  endpoint.ipam = old.ipam;
  endpoint.aliases = old.aliases;
  endpoint.dns_names = old.dns_names;
  endpoint.links = old.links;
  endpoint.driver_opts = old.driver_opts;
  endpoint.gateway_priority = old.gateway_priority;
  endpoint.network_id = old.network_id;
  endpoint.mac_address = old.requested_mac;
  endpoint.previous_address = old.ip_address.empty() ? old.previous_address : old.ip_address;
  endpoint.previous_address6 = old.ip6_address.empty() ? old.previous_address6 : old.ip6_address;
  return endpoint;
}

// The directories that a restore has created above one of the `restored` paths do not count.
bool has_own_files(HostFiles& files, const std::string& path, const std::vector<std::string>& restored) {
  if (std::ranges::count(restored, path) > 0) return false;
  if (std::ranges::none_of(restored, [&](const auto& other) { return is_within(other, path); }))
    return !files.is_directory(path) || !files.is_empty_dir(path).value_or(true);
  return std::ranges::any_of(files.list_dir_or_empty(path), [&](const std::string& name) {
    return has_own_files(files, clean_absolute_path(path + "/" + name), restored);
  });
}

class StandaloneRestore {
 public:
  StandaloneRestore(const BackupEngine& engine, const NodeRequest& request, StandaloneState state,
                    Cancel cancel)
      : engine_(engine), request_(request), state_(std::move(state)), cancel_(std::move(cancel)) {}

  Task<Result<std::vector<std::string>>> run() {
    // A route that lacks its certificate would order a new one.
    CO_TRYV(co_await restore_ingress(engine_.certificates, state_));
    co_await create_networks();
    const bool has_projects = !request_.releases.empty() || !request_.transfers.empty();
    if (has_projects) co_await restore_projects();

    std::ranges::stable_sort(state_.containers, {}, [](const auto& saved) { return saved.record.created; });
    std::vector<const Container*> records;
    for (const StandaloneContainer& saved : state_.containers) {
      records.push_back(&saved.record);
      if (const auto created = co_await create(saved); !created)
        record_failure("container " + saved.record.name, created.error());
    }
    if (has_projects) CO_TRYV(co_await complete_containers());
    for (const StartStep& step : plan_start_order(records)) co_await start(step);
    for (const auto& [owner, image] : state_.rollback_images)
      if (const auto obtained = co_await obtain_saved_image(engine_, image); !obtained)
        notes_.push_back(
            fmt::format("service {} cannot be rolled back: {}", owner, obtained.error().message));
    CO_TRYV(co_await engine_.db.wait_synced(engine_.db.begin_sync()));
    if (!first_error_) co_return notes_;
    if (failed_.size() > 1)
      first_error_->message += fmt::format(" (and {} more did not return)", failed_.size() - 1);
    co_return fail(*first_error_);
  }

 private:
  void record_failure(const std::string& object, const Error& error) {
    failed_.insert(object);
    if (!first_error_) first_error_ = wrap(object, error);
  }

  // ---- Networks

  Task<void> create_networks() {
    std::ranges::stable_partition(state_.networks, &Network::config_only);
    // A new subnet is chosen last, so that it is none that a later network asks for.
    std::vector<Network> displaced;
    for (const Network& network : state_.networks) {
      const auto is_same = [&](const auto& entry) { return entry.second.name == network.name; };
      if (std::ranges::any_of(engine_.networks.all(), is_same)) continue;
      if (request_.is_rehearsal && is_physical_network(network)) continue;
      const auto created = co_await engine_.networks.create(network);
      if (created) continue;
      if (can_change_subnet(network))
        displaced.push_back(network);
      else
        record_failure("network " + network.name, created.error());
    }
    for (Network& network : displaced) {
      const std::string subnet = std::exchange(network.pools, {}).front().subnet;
      if (const auto created = co_await engine_.networks.create(network); !created)
        record_failure("network " + network.name, created.error());
      else
        notes_.push_back(
            fmt::format("network {} has a new subnet, because {} is not available", network.name, subnet));
    }
  }

  bool can_change_subnet(const Network& network) const {
    const auto has_static_address = [&](const StandaloneContainer& saved) {
      const auto found = saved.record.networks.find(network.name);
      return found != saved.record.networks.end() &&
             !(found->second.ipam.ipv4_address.empty() && found->second.ipam.ipv6_address.empty());
    };
    return network.driver == "bridge" && !network.pools.empty() && !is_physical_network(network) &&
           std::ranges::none_of(state_.containers, has_static_address);
  }

  // ---- Data

  // Returns null for other mounts.
  const Volume* saved_volume(const MountPoint& mount) const {
    const auto found = state_.volumes.find(mount.name);
    return mount.type == "volume" && found != state_.volumes.end() ? &found->second : nullptr;
  }

  // The data on a share that does not respond counts as missing.
  Task<bool> has_data(const StandaloneContainer& saved, const MountPoint& mount) const {
    const bool was_empty = std::ranges::count(saved.empty_mounts, mount.destination) > 0;
    std::string path = mount.type == "bind" ? clean_absolute_path(mount.source) : "";
    if (const Volume* volume = saved_volume(mount)) {
      const auto current = engine_.volumes.find(mount.name);
      if (std::ranges::count(request_.restored, mount.name) > 0 || engine_.volumes.is_plugin(volume->driver))
        co_return true;
      if (!volume->options.contains("device"))
        co_return was_empty || (current && (*current)->created == volume->created);
      path = bound_directory(volume->options);
    }
    if (path.empty()) co_return true;
    const auto contains_path = [&](const std::string& other) { return is_within(path, other); };
    const bool may_be_empty = was_empty || std::ranges::any_of(request_.restored, contains_path);
    const auto examine = [path, may_be_empty, had_none = mount.rw && without_data_.contains(path),
                          restored = request_.restored](HostFiles& files) -> Result<bool> {
      if (had_none && !may_be_empty && files.is_directory(path)) return false;
      return files.exists(path) && (may_be_empty || has_own_files(files, path, restored));
    };
    co_return (co_await engine_.restic.shares.access_all({UserPath(path)}, examine)).value_or(false);
  }

  // Returns an empty string if all mounts have their data.
  Task<std::string> describe_missing_data(const StandaloneContainer& saved) const {
    std::vector<std::string> missing;
    for (const MountPoint& mount : saved.record.mounts) {
      if (co_await has_data(saved, mount)) continue;
      const Volume* volume = saved_volume(mount);
      missing.push_back(!volume             ? "the bind mount " + mount.source
                        : volume->anonymous ? "the anonymous volume at " + mount.destination
                                            : "the volume " + mount.name);
    }
    if (saved.lacks_setup_files)
      missing.emplace_back("the files that were copied into it (`compose up` adds its own again)");
    co_return join(missing, " and ");
  }

  // Returns what the container would share with the original, or an empty string.
  std::string find_shared_resource(const StandaloneContainer& saved) const {
    for (const MountPoint& mount : saved.record.mounts)
      if (const Volume* volume = saved_volume(mount);
          volume && is_shared_storage(volume->driver, volume->options, !mount.rw))
        return "the volume " + mount.name;
    return saved.physical_network.empty() ? "" : "the network " + saved.physical_network;
  }

  // ---- Projects

  // Their files may be in a directory that a container writes to, and must not pass for its data.
  Task<void> restore_projects() {
    for (const StandaloneContainer& saved : state_.containers)
      for (const MountPoint& mount : saved.record.mounts)
        if (mount.type == "bind" && mount.rw && !co_await has_data(saved, mount))
          without_data_.insert(clean_absolute_path(mount.source));
    if (const auto restored = co_await restore_project_files(engine_, request_, notes_, cancel_); !restored)
      record_failure("projects", restored.error());
  }

  // A project's release has the files that were copied into its containers.
  Task<Result<>> complete_containers() {
    const Records& records = engine_.containers.records();
    const auto hash_of = [](const Container& c) { return label_value(c.config.labels, kConfigHashLabel); };
    std::map<std::string, std::map<std::string, std::string>> incomplete;  // the hashes, by project and ID
    for (const StandaloneContainer& saved : state_.containers)
      if (const LivePtr live = records.get(saved.record.id); live && hash_of(live->record) == kIncompleteHash)
        incomplete[label_value(saved.record.config.labels, "com.docker.compose.project")][saved.record.id] =
            hash_of(saved.record);
    for (const auto& [project, hashes] : incomplete) {
      const auto completed =
          co_await complete_project_containers(engine_, request_, project, hashes, cancel_);
      if (!completed) notes_.push_back("project " + project + ": " + completed.error().message);
      for (const std::string& id : completed.value_or(std::vector<std::string>()))
        if (const LivePtr live = records.get(id); live && hashes.contains(id))
          CO_TRYV(co_await engine_.containers.updates().set_label(live, kConfigHashLabel, hashes.at(id)));
    }
    for (StandaloneContainer& saved : state_.containers)
      if (const LivePtr live = records.get(saved.record.id); live && hash_of(live->record) != kIncompleteHash)
        saved.lacks_setup_files &= !has_setup_files(engine_.containers, live->record);
    co_return Result<>{};
  }

  // ---- Containers

  // The download has created the volume by name. It gets no owner, because a daemon that starts before the
  // container exists would remove it as an orphan.
  Task<Result<>> make_anonymous(std::string name) {
    const auto downloaded = engine_.volumes.find(name);
    if (!downloaded) co_return Result<>{};
    Volume volume = **downloaded;
    volume.anonymous = true;
    CO_TRYV(record_anonymous_volume(engine_.db, volume));
    co_return co_await engine_.volumes.import(std::move(volume));
  }

  Task<Result<>> create_volumes(Container& c) {
    for (MountPoint& mount : c.mounts) {
      if (!saved_volume(mount)) continue;
      const bool is_restored = std::ranges::count(request_.restored, mount.name) > 0;
      // A new volume gets its owner and its first files from the image.
      if (!is_restored) mount.copy_up = true;
      if (is_restored && saved_volume(mount)->anonymous) CO_TRYV(co_await make_anonymous(mount.name));
      if (engine_.volumes.find(mount.name)) continue;
      Volume volume = *saved_volume(mount);
      volume.created = engine_.restic.loop.wall_now();  // It must not pass for the original.
      if (request_.is_rehearsal) volume.options.erase("backup");
      CO_TRYV(co_await engine_.volumes.import(std::move(volume)));
    }
    co_return Result<>{};
  }

  // Without the tag, `compose up` would pull a newer image. The image that had it last comes first.
  Result<> restore_tag(const StandaloneImage& image, const std::string& id) {
    const auto ref = parse_tagged_reference(image.reference);
    if (!ref || !ref->digest.empty() || engine_.images.resolve(image.reference)) return {};
    for (const StandaloneContainer& saved : state_.containers)
      for (const StandaloneImage& other : saved.images)
        if (!image.has_reference && other.has_reference && other.reference == image.reference) return {};
    return engine_.images.tag(id, image.reference);
  }

  Task<Result<>> obtain_images(const StandaloneContainer& saved, Container& c) {
    for (const StandaloneImage& image : saved.images) {
      if (!image_ids_.contains(image.id))
        image_ids_.emplace(image.id, co_await obtain_saved_image(engine_, image));
      CO_TRY(const std::string id, Result<std::string>(image_ids_.at(image.id)));
      CO_TRYV(restore_tag(image, id));
      if (image.id == saved.record.image_id) c.image_id = id;
    }
    // Compose compares this label with the image's ID, or since 5.4 with the digest of its platform's
    // manifest in an index. Both depend on the platforms that a node has.
    const auto label = c.config.labels.find("com.docker.compose.image");
    const auto named = engine_.images.resolve(c.image_ref);
    const bool is_named = named && named->image->id == c.image_id;
    if (is_named && label != c.config.labels.end()) {
      const bool has_id = label->second == saved.record.image_id || label->second == c.image_index;
      label->second = has_id || !named->variant ? named->id() : named->variant->digest;
    }
    if (!engine_.images.resolve(c.image_index)) c.image_index.clear();
    co_return Result<>{};
  }

  // Returns the record of a container that does not run.
  Task<Container> make_record(const StandaloneContainer& saved) const {
    Container c = saved.record;
    // No restart policy applies to a container that has never been started.
    if (c.state.phase != Phase::kExited || !(co_await describe_missing_data(saved)).empty()) c.state = {};
    c.desired_state = c.state.phase == Phase::kExited ? DesiredState::kStopped : DesiredState::kNone;
    // `compose up` copies its files only into a container that it creates.
    if (const auto hash = c.config.labels.find(kConfigHashLabel);
        saved.lacks_setup_files && hash != c.config.labels.end())
      hash->second = kIncompleteHash;
    c.restart_count = 0;
    c.paused_for_commit = false;
    c.networks.clear();
    for (const auto& [name, endpoint] : saved.record.networks)
      if (!is_egress_endpoint(c, name)) c.networks[name] = disconnected_endpoint(endpoint);
    if (is_on_none_network(c)) c.networks["none"] = {};  // The import expects Docker's form.
    if (!request_.is_rehearsal) co_return c;
    c.host.annotations[kRehearsalAnnotation] = "true";
    if (is_remote_log_driver(c.host.log_config.type)) c.host.log_config = {.type = kRehearsalLogDriver};
    co_return c;
  }

  Task<Result<>> create(const StandaloneContainer& saved) {
    const Records& records = engine_.containers.records();
    const std::string& name = saved.record.name;
    if (records.get(saved.record.id)) co_return Result<>{};
    if (!records.check_name_free(name)) {
      notes_.push_back(fmt::format("container {} was not created, because another one has its name", name));
      co_return Result<>{};
    }
    if (const std::string shared = find_shared_resource(saved); request_.is_rehearsal && !shared.empty()) {
      notes_.push_back(fmt::format(
          "container {} is not part of the rehearsal, because it would share {} with the original", name,
          shared));
      co_return Result<>{};
    }
    for (const auto& [network, endpoint] : saved.record.networks)
      if (failed_.contains("network " + network))
        co_return fail(Code::kNotFound, "its network " + network + " is missing");
    Container c = co_await make_record(saved);
    if (const auto obtained = co_await obtain_images(saved, c); !obtained) {
      if (is_running(saved.record.state.phase) || obtained.error().code != Code::kNotFound)
        co_return obtained;
      notes_.push_back(
          fmt::format("the stopped container {} was not created: {}", name, obtained.error().message));
      co_return Result<>{};
    }
    CO_TRYV(co_await create_volumes(c));
    co_return co_await engine_.containers.import(std::move(c));
  }

  Task<void> wait_until_healthy(LivePtr live) {
    Loop& loop = engine_.restic.loop;
    const auto has_result = [&] {
      const ContainerState& state = live->record.state;
      return !is_up(state.phase) || state.health != "starting" ||
             loop.wall_now() > state.started_at + kDependencyHealthTimeout;
    };
    // The dependent container gets its attempt in any case.
    (void)co_await poll_until(loop, 100ms, has_result, kDependencyHealthTimeout);
  }

  Task<void> start(const StartStep& step) {
    const StandaloneContainer& saved = state_.containers[step.index];
    const std::string& name = saved.record.name;
    const LivePtr live = engine_.containers.records().get(saved.record.id);
    // Only a restore turns a container that has run into one that has never been started.
    if (!live || live->record.state.started_at != WallTime{} || saved.record.state.started_at == WallTime{})
      co_return;
    if (const std::string missing = co_await describe_missing_data(saved); !missing.empty()) {
      held_.insert(saved.record.id);
      notes_.push_back(
          fmt::format("container {0} was not started, because the data of {1} is not back: "
                      "provide it if it is needed, and run `panal start {0}`",
                      name, missing));
      co_return;
    }
    if (!is_running(saved.record.state.phase)) co_return;

    for (const auto& [index, needs_health] : step.dependencies) {
      const Container& other = state_.containers[index].record;
      if (failed_.contains("container " + other.name) && is_running(other.state.phase)) {
        failed_.insert("container " + name);
        co_return;
      }
      if (held_.contains(other.id) && is_running(other.state.phase)) {
        held_.insert(saved.record.id);
        notes_.push_back(fmt::format("container {} was not started, because it needs {}", name, other.name));
        co_return;
      }
      if (LivePtr dependency = engine_.containers.records().get(other.id); dependency && needs_health)
        co_await wait_until_healthy(std::move(dependency));
    }
    const auto started = co_await engine_.containers.lifecycle().start(live);
    if (started || started.error().code == Code::kNotModified) co_return;
    if (started.error().code == Code::kUnavailable || started.error().code == Code::kTimeout)
      record_failure("container " + name, started.error());
    else
      notes_.push_back(
          fmt::format("container {0} has failed to start: {1}; remove the cause, and run "
                      "`panal start {0}`",
                      name, started.error().message));
  }

  const BackupEngine& engine_;
  const NodeRequest& request_;
  StandaloneState state_;
  const Cancel cancel_;
  std::set<std::string> without_data_;  // the sources of writable mounts, before the projects' files came
  std::map<std::string, Result<std::string>> image_ids_;  // by the saved ID
  std::vector<std::string> notes_;
  std::set<std::string> failed_;  // "container NAME" and "network NAME", for the next attempt
  std::set<std::string> held_;    // the IDs of the containers that wait for a person
  std::optional<Error> first_error_;
};

}  // namespace

Task<Result<std::vector<std::string>>> restore_standalone(const BackupEngine& engine, NodeRequest request,
                                                          Cancel cancel) {
  CO_TRY(StandaloneState state,
         decode_json<StandaloneState>(request.containers.empty() ? "{}" : request.containers));
  StandaloneRestore restore(engine, request, std::move(state), std::move(cancel));
  co_return co_await restore.run();
}

bool has_rehearsal_containers(const Containers& containers) {
  return std::ranges::any_of(containers.all(), [](const auto& entry) {
    return entry.second->record.host.annotations.contains(kRehearsalAnnotation);
  });
}

}  // namespace panal
