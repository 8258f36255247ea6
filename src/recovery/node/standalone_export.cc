#include <algorithm>

#include "base/path.h"
#include "ca/http_ingress/local_store.h"
#include "engine/networks/properties.h"
#include "network/subnet.h"
#include "recovery/node/standalone.h"
#include "recovery/node/standalone_format.h"
#include "swarm/spec/rehearsal.h"

namespace panal {

// Escaping can double the text, and a message between nodes and a manifest each hold 64 MiB.
static constexpr size_t kMaxStandaloneBytes = 8 << 20;

bool is_restorable(const Container& container) {
  return !container.managed_by_swarm && !container.is_build_step && !container.is_system &&
         !container.host.auto_remove && container.desired_state != DesiredState::kRemoved;
}

// Returns the running containers first, and then the newest ones.
static std::vector<const Container*> list_standalone(const Containers& containers) {
  std::vector<const Container*> found;
  for (const auto& [id, live] : containers.all())
    if (is_restorable(live->record)) found.push_back(&live->record);
  std::ranges::stable_sort(found, std::greater(), [](const Container* c) {
    return std::pair(is_running(c->state.phase), c->created);
  });
  return found;
}

static StandaloneImage describe_used_image(const ImageCatalog& catalog, const std::string& reference,
                                           const std::string& id) {
  StandaloneImage saved{.reference = reference, .id = id};
  const Image* image = catalog.get(id);
  if (!image) return saved;
  const auto current = catalog.resolve(reference);
  std::vector<NamedImage> forms = catalog.containing(id);
  forms.push_back({image});
  for (const NamedImage& named : forms) {
    saved.digests.insert(saved.digests.end(), named.repo_digests().begin(), named.repo_digests().end());
    saved.has_reference |= current && current->id() == named.id();
  }
  if (const ImagePlatform platform = forms.front().platform();
      platform.architecture != host_platform().architecture)
    saved.platform = platform.text();
  return saved;
}

static std::vector<StandaloneImage> describe_used_images(const ImageCatalog& catalog, const Container& c) {
  std::vector<StandaloneImage> images = {describe_used_image(catalog, c.image_ref, c.image_id)};
  for (const MountPoint& mount : c.mounts)
    if (mount.type == "image") images.push_back(describe_used_image(catalog, mount.name, mount.image_id));
  return images;
}

// Such a registry is lost with the machine.
static bool names_loopback_registry(const std::string& digest) {
  const std::string host = digest.substr(0, digest.find_first_of(":/"));
  return host == "localhost" || is_loopback_ip(host) || digest.starts_with("[::1]");
}

std::set<std::string> standalone_images(const BackupEngine& engine) {
  std::set<std::string> references;
  for (const Container* container : list_standalone(engine.containers))
    for (const StandaloneImage& image : describe_used_images(engine.images.catalog(), *container))
      if (image.has_reference || std::ranges::all_of(image.digests, names_loopback_registry))
        references.insert(image.has_reference ? image.reference : image.id);
  return references;
}

bool is_only_local_image(const BackupEngine& engine, const std::string& id) {
  const auto image = engine.images.find(id);
  return image && std::ranges::all_of(describe_used_image(engine.images.catalog(), id, (*image)->id).digests,
                                      names_loopback_registry);
}

// Returns an empty string if the mount's data is not in a directory of this host.
static std::string data_directory_of(const BackupEngine& engine, const MountPoint& mount) {
  if (const auto volume = engine.volumes.find(mount.name); volume && mount.driver == "local")
    return (*volume)->options.contains("device") ? bound_directory((*volume)->options)
                                                 : (*volume)->mountpoint;
  return mount.type == "bind" ? mount.source : "";
}

// A directory that cannot be read counts as having data, so a restore waits for it. That loses nothing, and
// the backup may not even cover the directory, so the timeout is short.
static Task<std::set<std::string>> find_empty_directories(const BackupEngine& engine) {
  constexpr Duration kTimeout = 3s;
  std::set<std::string> dirs, empty;
  for (const Container* container : list_standalone(engine.containers))
    for (const MountPoint& mount : container->mounts) dirs.insert(data_directory_of(engine, mount));
  dirs.erase("");
  const auto read = [](HostFiles& files, const std::string& dir) { return files.is_empty_dir(dir); };
  for (const std::string& dir : dirs)
    if ((co_await engine.restic.shares.access(UserPath(dir), read, kTimeout)).value_or(false))
      empty.insert(dir);
  co_return empty;
}

static constexpr const char* kSetupFilesMarker = "/has-setup-files";

Result<> note_copied_files(Containers& containers, const Container& container, const std::string& path) {
  const auto has_path = [&path](const MountPoint& mount) {
    return is_within(clean_absolute_path(path), mount.destination);
  };
  if (container.state.started_at != WallTime{} || std::ranges::any_of(container.mounts, has_path)) return {};
  return containers.host_files().write_file(containers.dir(container) + kSetupFilesMarker, "");
}

Task<Result<>> note_earlier_copied_files(const BackupEngine& engine) {
  std::vector<Container> unmarked;
  for (const Container* c : list_standalone(engine.containers))
    if (c->config.labels.contains("com.docker.compose.config-hash") &&
        !has_setup_files(engine.containers, *c))
      unmarked.push_back(*c);
  for (const Container& c : unmarked) {
    const bool has_files =
        co_await engine.restic.host.has_injected_file(engine.containers.writable_layer(c), c.created);
    if (has_files && engine.containers.find(c.id))
      CO_TRYV(engine.restic.files.write_file(engine.containers.dir(c) + kSetupFilesMarker, ""));
  }
  co_return Result<>{};
}

bool has_setup_files(Containers& containers, const Container& container) {
  return containers.host_files().exists(containers.dir(container) + kSetupFilesMarker);
}

static StandaloneContainer describe_standalone(const BackupEngine& engine, const Container& c,
                                               const std::set<std::string>& empty_dirs) {
  StandaloneContainer saved{.record = c, .images = describe_used_images(engine.images.catalog(), c)};
  saved.lacks_setup_files = has_setup_files(engine.containers, c);
  saved.record.layers.clear();
  saved.record.ports.clear();
  saved.record.state = {.phase = c.state.phase,
                        .exit_code = c.state.exit_code,
                        .started_at = c.state.started_at,
                        .finished_at = c.state.finished_at};
  // The import mounts the read-only socket of its own daemon.
  if (c.config.labels.contains(kApiLabel))
    std::erase_if(saved.record.mounts, [&engine](const MountPoint& mount) {
      return mount.type == "bind" && is_within(mount.source, engine.exec_root);
    });
  for (const MountPoint& mount : c.mounts)
    if (empty_dirs.contains(data_directory_of(engine, mount)))
      saved.empty_mounts.push_back(mount.destination);
  for (const auto& [name, endpoint] : engine.containers.records().network_owner(c).networks)
    if (const auto network = engine.networks.find(name); network && is_physical_network(**network))
      saved.physical_network = name;
  return saved;
}

Task<StandaloneRecords> export_standalone(const BackupEngine& engine, RollbackImages rollback_images) {
  const std::set<std::string> empty_dirs = co_await find_empty_directories(engine);
  StandaloneState state{.ingress = engine.certificates.settings()};
  if (const CertificateIssuer* issuer = engine.certificates.issuer()) state.issuer = *issuer;
  for (const auto& [name, host] : engine.certificates.hosts()) state.certificates.push_back(host);
  for (const auto& [id, network] : engine.networks.all())
    if (network.scope == "local" && network.driver != "overlay" && !is_predefined_name(network.name) &&
        network.name != kEgressBridge)
      state.networks.push_back(network);
  for (const auto& [id, owner] : rollback_images)
    if (const auto image = engine.images.find(id))
      state.rollback_images[owner] = describe_used_image(engine.images.catalog(), id, (*image)->id);

  StandaloneRecords records;
  size_t size_bytes = 0;
  for (const Container* container : list_standalone(engine.containers)) {
    StandaloneContainer saved = describe_standalone(engine, *container, empty_dirs);
    const size_t record_bytes = encode_json(saved).size();
    if (size_bytes + record_bytes > kMaxStandaloneBytes) {
      ++records.omitted_count;
      continue;
    }
    size_bytes += record_bytes;
    state.containers.push_back(std::move(saved));
    for (const MountPoint& mount : container->mounts)
      if (const auto volume = engine.volumes.find(mount.name); volume && mount.type == "volume")
        state.volumes[mount.name] = **volume;
  }
  records.count = std::ssize(state.containers);
  if (records.count > 0 || !state.networks.empty() || state.ingress.is_configured || state.issuer)
    records.text = encode_json(state);
  co_return records;
}

}  // namespace panal
