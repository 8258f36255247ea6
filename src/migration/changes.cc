#include "migration/changes.h"

#include <sys/stat.h>

#include <filesystem>

#include "base/text.h"
#include "client/backups.h"
#include "client/floating_address.h"
#include "client/ingress.h"
#include "migration/journal.h"
#include "sys/tls/sha256_digest.h"

namespace panal::migration {

static const std::string kBaselineFile = kStateDir + std::string("/baseline.json");

static const std::string kAnonymousVolume = "the anonymous volume ";

// The digest of each object's settings, by kind and name.
using Descriptions = std::map<std::string, std::string>;

static Descriptions describe_objects(const Inventory& panal) {
  Descriptions out;
  const auto add = [&out](const std::string& kind, const JsonArray& objects, const char* key) {
    for (const Json& object : objects)
      // Tasks create anonymous volumes all the time.
      if (!find_at(object, {"Labels", "com.docker.volume.anonymous"}))
        out[kind + " " + display_name(object)] = id_of(object) + string_at(object, {key});
  };
  add("container", panal.containers, "HostConfig");
  for (const Json& container : panal.containers)
    for (const auto& [network, endpoint] : object_at(container, {"NetworkSettings", "Networks"}))
      out["container " + display_name(container)] += " " + std::string(network);
  for (const Json& container : panal.containers)
    for (const Json& mount : array_at(container, {"Mounts"}))
      if (is_anonymous_volume(mount))
        out[kAnonymousVolume + string_at(mount, {"Destination"}) + " of container " +
            display_name(container)] = string_at(mount, {"Name"});
  add("network", panal.networks, "Id");
  out.erase("network docker_gwbridge");  // The first task that needs it creates it.
  add("volume", panal.volumes, "CreatedAt");
  if (const auto& swarm = panal.swarm) {
    out["a setting of the swarm"] = string_at(swarm->cluster, {"Spec"});
    out["a join token"] = string_at(swarm->cluster, {"JoinTokens"});
    add("node", swarm->nodes, "Spec");
    add("network", swarm->networks, "Id");
    add("secret", swarm->secrets, "Spec");
    add("config", swarm->configs, "Spec");
    add("service", swarm->services, "Spec");
  }
  const std::string cluster = string_at(panal.info, {"Swarm", "NodeID"});
  if (!cluster.empty()) out["the membership in the swarm"] = cluster;
  for (auto& [object, description] : out) description = sha256_hex(description);
  return out;
}

Result<> save_baseline(const Inventory& panal) {
  return write_file_atomic(kBaselineFile, encode_json(describe_objects(panal)));
}

// Returns a file in a writable layer that has changed since the baseline, or an empty string.
static Result<std::string> find_written_file(const std::string& layer) {
  static const std::set<std::string> kTransient = {
      "/.dockerenv", "/dev", "/etc/hostname", "/etc/hosts", "/etc/mtab", "/etc/resolv.conf",
      "/run",        "/tmp", "/var/cache",    "/var/log",   "/var/run",  "/var/tmp"};
  const auto change_time = [](const std::string& path) {
    struct stat status{};
    const bool is_file = ::lstat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode);
    return std::pair(is_file ? status.st_ctim.tv_sec : 0, status.st_ctim.tv_nsec);
  };
  const auto since = change_time(kBaselineFile);
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator it(layer, error), end; !error && it != end;
       it.increment(error)) {
    std::string path = it->path().string().substr(layer.size());
    if (kTransient.contains(path))
      it.disable_recursion_pending();
    else if (change_time(it->path()) > since)
      return path;
  }
  if (error && exists(layer)) return fail(sys_error(error.value(), "readdir", layer));
  return "";
}

Result<std::vector<std::string>> list_changes(const Inventory& panal) {
  TRY(const std::string text, read_file(kBaselineFile, 256 << 20));
  TRY(const Descriptions before, decode_json<Descriptions>(text));
  const Descriptions now = describe_objects(panal);
  std::vector<std::string> changes;
  for (const auto& [object, description] : before) {
    if (now.contains(object) && now.at(object) == description) continue;
    if (!object.starts_with(kAnonymousVolume))
      changes.push_back(object + (now.contains(object) ? " was changed" : " was removed"));
    else if (now.contains(object))
      changes.push_back(object +
                        " was replaced, and Docker would use the former one, which is outdated or empty");
  }
  for (const auto& [object, description] : now)
    if (!before.contains(object) && !object.starts_with(kAnonymousVolume))
      changes.push_back(object + " was created");
  const std::string containers = string_at(panal.info, {"DockerRootDir"}) + "/containers/";
  for (const Json& container : panal.containers) {
    TRY(const std::string file, find_written_file(containers + id_of(container) + "/rootfs/diff"));
    if (!file.empty())
      changes.push_back("container " + display_name(container) +
                        " has written files outside its volumes, such as " + to_utf8(file));
  }
  return changes;
}

Result<std::vector<std::string>> list_lost_features(const client::Client& panal, Scope scope) {
  std::vector<std::string> lost;
  if (scope == Scope::kSwarm) {
    TRY(const AddressReport floating, client::fetch_floating_address(panal));
    if (!floating.address.empty())
      lost.push_back("the floating address " + floating.address + " was set, and would no longer respond");
  }
  TRY(IngressSettings ingress, client::IngressSettingsApi(panal).get());
  ingress.is_configured = false;
  if (ingress != IngressSettings{})
    lost.emplace_back("the HTTP ingress was configured, and would no longer serve its sites");
  TRY(const BackupStatus backups, client::BackupApi(panal).status());
  if (!backups.target.empty()) lost.emplace_back("off-site backups were set up, and would no longer run");
  TRY(const AlertStatus alerts, client::AlertApi(panal).status());
  if (!alerts.channels.empty() || !alerts.heartbeat.empty())
    lost.emplace_back("alerts were set up, and would no longer be sent");
  TRY(const Json users, panal.get("/panal/users"));
  if (!array_at(users, {}).empty()) lost.emplace_back("users were created, and would lose their access");
  return lost;
}

}  // namespace panal::migration
