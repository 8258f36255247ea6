// The calls on services, tasks, nodes, secrets, configs and the swarm itself. Each update() takes the object
// as it was read together with its new spec, and fails if the object has changed in between.
#pragma once
#include "client/client.h"
#include "client/containers.h"
#include "client/swarm_types.h"
#include "model/task_devices.h"
#include "model/workload_verdict.h"

namespace panal::client {

struct ServiceUpdateOptions {
  Headers auth = {};      // Without credentials, the service keeps those that it has.
  bool rollback = false;  // restores the previous spec and ignores the given one
};

class ServiceApi {
 public:
  explicit ServiceApi(const Client& client) : client_(client) {}

  Result<std::vector<ServiceInfo>> list(const Filters& filters = {}) const;
  // Also reports the task counts.
  Result<std::vector<ServiceInfo>> list_with_status(const Filters& filters = {}) const;
  // The spec has only the fields that were set, so it is suitable for update().
  Result<ServiceInfo> inspect(const std::string& name) const;
  // Returns the service as JSON, with the default values inserted into its spec.
  Result<Json> inspect_raw(const std::string& name) const;
  Result<WriteResult> create(const JsonObject& spec, const Headers& auth = {}) const;
  Result<WriteResult> update(const SwarmObject& service, const JsonObject& spec,
                             const ServiceUpdateOptions& options = {}) const;
  Result<> remove(const std::string& name) const;
  // Starts to spread the tasks evenly over the nodes, and returns the service's ID. A Panal extension.
  Result<std::string> rebalance(const std::string& name) const;
  // Returns the verdict on the current spec. Docker fails with kNotFound.
  Result<WorkloadVerdict> verdict(const std::string& id) const;
  Result<> logs(const std::string& name, const LogOptions& options, const BodySink& sink) const;

 private:
  const Client& client_;
};

class TaskApi {
 public:
  explicit TaskApi(const Client& client) : client_(client) {}

  Result<std::vector<TaskInfo>> list(const Filters& filters = {}) const;
  // Lists the tasks of a service that have its current spec.
  Result<std::vector<TaskInfo>> list_up_to_date(const std::string& service) const;
  Result<TaskInfo> inspect(const std::string& id) const;
  Result<Json> inspect_raw(const std::string& id) const;
  Result<> logs(const std::string& id, const LogOptions& options, const BodySink& sink) const;

 private:
  const Client& client_;
};

class NodeApi {
 public:
  explicit NodeApi(const Client& client) : client_(client) {}

  Result<std::vector<NodeInfo>> list(const Filters& filters = {}) const;
  Result<NodeInfo> inspect(const std::string& name) const;
  Result<Json> inspect_raw(const std::string& name) const;
  // A node's own reports also change its version, so this retries unless someone has changed the spec.
  Result<> update(const SwarmObject& node, const JsonObject& spec) const;
  Result<> remove(const std::string& name, bool force = false) const;

  // Returns {Drain, Remove}, the warnings about the data that would stay on the node.
  Result<Json> volume_warnings(const std::string& name) const;

  // Upgrades are a Panal extension.
  Result<NodeUpgradeInfo> inspect_upgrade(const std::string& id) const;
  // Returns when the node has verified the archive or package.
  Result<> upload_release(const std::string& id, int input_fd, const std::string& sha256) const;
  // Returns before the daemon restarts. A manager with autolock then unlocks itself with the key.
  Result<> start_upgrade(const std::string& id, const std::string& sha256,
                         const std::string& unlock_key) const;

 private:
  const Client& client_;
};

// Secrets and configs have the same calls.
class SecretApi {
 public:
  // `collection` is "secrets" or "configs".
  SecretApi(const Client& client, std::string collection)
      : client_(client), collection_(std::move(collection)) {}

  Result<std::vector<SecretInfo>> list(const Filters& filters = {}) const;
  Result<SecretInfo> inspect(const std::string& name) const;
  Result<Json> inspect_raw(const std::string& name) const;
  // Returns the ID.
  Result<std::string> create(const JsonObject& spec) const;
  Result<> update(const SwarmObject& object, const JsonObject& spec) const;
  // Restores the previous content. A Panal extension.
  Result<> roll_back(const SwarmObject& object) const;
  Result<> remove(const std::string& name) const;

 private:
  const Client& client_;
  std::string collection_;
};

// The join token or unlock key that SwarmApi::update() replaces with a new one.
enum class SwarmRotation { kNothing, kWorkerToken, kManagerToken, kUnlockKey };

// The addresses of the local node. The daemon chooses those that are empty.
struct NodeAddresses {
  std::string listen = {};
  std::string advertise = {};
  std::string data_path = {};
};

class SwarmApi {
 public:
  explicit SwarmApi(const Client& client) : client_(client) {}

  Result<SwarmInfo> inspect() const;
  // Also works on a worker and outside a swarm.
  Result<LocalNodeInfo> local_node() const;
  // Returns the ID of the local node.
  Result<std::string> init(const JsonObject& request) const;
  Result<> join(const JsonObject& request) const;
  Result<> leave(bool force) const;
  // Changes the addresses of the local node that are not empty.
  Result<> update_addresses(const NodeAddresses& addresses) const;
  // Gives the local node another address at which to look for a manager. Returns the daemon's warnings.
  Result<std::vector<std::string>> add_manager_address(const std::string& address) const;
  Result<> update(const SwarmObject& swarm, const JsonObject& spec,
                  SwarmRotation rotation = SwarmRotation::kNothing) const;
  // Returns an empty string if autolock is off.
  Result<std::string> unlock_key() const;
  Result<> unlock(std::string_view key) const;

  // Backups are a Panal extension.
  Result<> back_up(const BodySink& sink) const;
  Result<> restore(const std::string& backup, const NodeAddresses& addresses) const;

 private:
  const Client& client_;
};

// Fails with kUnsupported if the daemon would store the device labels without applying them, as Docker does.
Result<> check_service_devices_supported(const Client& client);
// Likewise, if the daemon would publish a loopback port on all addresses.
Result<> check_loopback_ports_supported(const Client& client);
// Returns, for each node in the swarm, the devices and privileges that its daemon allows services to use.
Result<std::vector<DeviceOffer>> list_device_offers(const Client& client);

}  // namespace panal::client
