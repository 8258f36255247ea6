#include "node/http_ingress/dns_jobs.h"

#include "ca/acme/order_runner.h"
#include "model/cluster_state.h"
#include "swarm/control/services.h"

namespace panal {

using acme::kDnsJobLabel;
using acme::kDnsJobName;

static std::unexpected<Error> dns_job_failure(const std::string& name, const std::string& cause,
                                              const char* logs_command) {
  return fail(Code::kInternal,
              "the DNS job " + name + " has failed: " + cause + ": see " + logs_command + " " + kDnsJobName);
}

// ---- Services

static Result<const Service*> find_dns_job(const Store& store, const std::string& name) {
  const auto& ids = store.indexes.services_by_name(name);
  if (ids.empty())
    return fail(Code::kNotFound, "the DNS job does not exist: there is no service named " + name);
  return store.service(*ids.begin());
}

// The copy runs once, and takes neither the original's ports nor its names.
static ServiceSpec one_time_copy(const ServiceSpec& original, acme::DnsStep step,
                                 const acme::DnsRecord& record) {
  ServiceSpec spec;
  spec.name = kDnsJobName;
  spec.labels[kDnsJobLabel] = original.name;
  spec.mode = ServiceMode::kReplicatedJob;
  spec.task = original.task;
  spec.task.restart = {.condition = RestartCondition::kNone};
  spec.task.container.env = acme::dns_job_environment(original.task.container.env, step, record);
  for (NetworkAttachment& network : spec.task.networks) network.aliases.clear();
  return spec;
}

Result<> ServiceDnsJob::check_exists(const std::string& name) const {
  TRY(const ManagerPtr manager, swarm_.require_manager());
  TRYV(find_dns_job(manager->store(), name));
  return {};
}

Task<Result<>> ServiceDnsJob::run(std::string name, acme::DnsStep step, acme::DnsRecord record) {
  const ManagerPtr manager = swarm_.manager();
  if (!manager) co_return fail(with_reason(acme::kInterrupted, swarm_.not_manager_error()));
  // The copy of a failed step stays for its logs until now.
  CO_TRYV(co_await remove_copy(manager));

  CO_TRY(const Service* original, find_dns_job(manager->store(), name));
  const control::Context context{.store = manager->store(), .entropy = entropy_, .now = loop_.wall_now()};
  ServiceSpec spec = one_time_copy(original->spec, step, record);
  control::normalize_service_spec(context, spec);
  CO_TRY(Service copy, control::new_service(context, std::move(spec)));
  copy.registry_auth = original->registry_auth;
  CO_TRY(Command creation, control::create_service(context, copy));
  CO_TRYV(co_await manager->propose(std::move(creation)));

  if (const auto completed = co_await wait_for_completion(manager, copy.meta.id); !completed) {
    if (completed.error().is(acme::kInterrupted)) co_return completed;
    co_return dns_job_failure(name, completed.error().message, "docker service logs");
  }
  co_return co_await remove_copy(manager);
}

// A service that has the copy's name but not its label belongs to the user, and stays.
Task<Result<>> ServiceDnsJob::remove_copy(ManagerPtr manager) {
  const auto copy = find_dns_job(manager->store(), kDnsJobName);
  if (!copy || !(*copy)->spec.labels.contains(kDnsJobLabel)) co_return Result<>{};
  const control::Context context{.store = manager->store(), .entropy = entropy_, .now = loop_.wall_now()};
  CO_TRY(Command removal, control::remove_service(context, (*copy)->meta.id));
  co_return co_await manager->propose(std::move(removal));
}

// Waits until the task of `service_id`, which is the copy of the user's DNS job, has completed. An error has
// the reason kInterrupted if this node is no longer the leader.
Task<Result<>> ServiceDnsJob::wait_for_completion(ManagerPtr manager, std::string service_id) {
  const MonoTime deadline = loop_.now() + acme::kDnsJobTimeout;
  const Store& store = manager->store();
  while (manager->is_leader() && swarm_.manager() == manager) {
    if (!store.service(service_id)) co_return fail(Code::kNotFound, "it was removed");
    std::string progress = "it has no task";
    for (const std::string& id : store.indexes.tasks_by_service(service_id)) {
      const TaskStatus& status = store.task(id)->status;
      if (status.state == TaskState::kComplete) co_return Result<>{};
      progress = status.error.empty() ? "its task is " + std::string(name_of(status.state)) : status.error;
      if (has_self_terminated(*store.task(id))) co_return fail(Code::kInternal, progress);
    }
    if (loop_.now() >= deadline) co_return fail(Code::kTimeout, "timed out: " + progress);
    (void)co_await manager->changed().wait(loop_, deadline - loop_.now());  // The loop checks the time.
  }
  co_return fail(Code::kCancelled, acme::kInterrupted, "this node is no longer the leader");
}

// ---- Containers

// Finds the container by its exact name. Containers::find() would also accept a prefix of an ID.
static Result<LivePtr> find_dns_job(const Containers& containers, const std::string& name) {
  auto found = containers.find(name);
  if (found && ((*found)->record.name == name || (*found)->record.name == "/" + name)) return found;
  return fail(Code::kNotFound, "the DNS job does not exist: this node has no container named " + name);
}

Result<> ContainerDnsJob::check_exists(const std::string& name) const {
  TRYV(find_dns_job(containers_, name));
  return {};
}

Task<Result<>> ContainerDnsJob::run(std::string name, acme::DnsStep step, acme::DnsRecord record) {
  // The copy of a failed step stays for its logs until now.
  CO_TRYV(co_await remove_copy());
  CO_TRY(const LivePtr original, find_dns_job(containers_, name));
  // The copy runs once, and takes neither the original's ports nor its names and addresses.
  ContainerConfig config = original->record.config;
  config.image = original->record.image_id;
  config.labels = {{kDnsJobLabel, name}};
  config.env = acme::dns_job_environment(config.env, step, record);
  config.hostname.clear();
  HostConfig host = original->record.host;
  host.restart_policy = {};
  host.auto_remove = false;
  host.port_bindings.clear();
  std::map<std::string, Endpoint> endpoints;
  for (const auto& [network, endpoint] : original->record.networks) endpoints[network] = {};

  CO_TRY(const CreateResult created,
         co_await containers_.create(kDnsJobName, std::move(config), std::move(host), std::move(endpoints)));
  CO_TRY(const LivePtr copy, containers_.find(created.id));
  if (const auto completed = co_await run_to_completion(copy); !completed)
    co_return dns_job_failure(name, completed.error().message, "docker logs");
  co_return co_await remove_copy();
}

// A container that has the copy's name but not its label belongs to the user, and stays.
Task<Result<>> ContainerDnsJob::remove_copy() {
  const auto copy = find_dns_job(containers_, kDnsJobName);
  if (!copy || !(*copy)->record.config.labels.contains(kDnsJobLabel)) co_return Result<>{};
  co_return co_await containers_.lifecycle().remove(*copy, /*force=*/true, /*volumes=*/true);
}

Task<Result<>> ContainerDnsJob::run_to_completion(LivePtr copy) {
  Lifecycle& lifecycle = containers_.lifecycle();
  CO_TRYV(co_await lifecycle.start(copy));
  const MonoTime deadline = loop_.now() + acme::kDnsJobTimeout;
  const auto is_late = [this, deadline] { return loop_.now() >= deadline; };
  // The wait returns the exit code, or fails once `is_late` returns true.
  const auto exit_code = co_await lifecycle.wait(copy, WaitUntil::kNotRunning, is_late);
  if (exit_code == 0) co_return Result<>{};
  if (exit_code) co_return fail(Code::kInternal, "exit code " + std::to_string(*exit_code));
  (void)co_await lifecycle.kill(copy, /*signal=*/"");  // It may have exited in the meantime.
  co_return fail(Code::kTimeout, "timed out");
}

}  // namespace panal
