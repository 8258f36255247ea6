#include "api/ui/rows.h"

#include <algorithm>

#include "api/cluster/job_status.h"
#include "store/rules.h"
#include "swarm/orchestrator/jobs.h"
#include "swarm/orchestrator/replica_count.h"
#include "swarm/orchestrator/service_update.h"

namespace panal {

Json Row::seconds(WallTime time) {
  const int64_t ms = time.time_since_epoch() / 1ms;
  if (ms % 1000 == 0) return ms / 1000;
  return static_cast<double>(ms) / 1000;
}

std::string image_shown(const std::string& image) {
  const size_t digest = image.find('@');
  if (digest == std::string::npos) return image;
  const size_t slash = image.rfind('/', digest), colon = image.rfind(':', digest);
  const bool has_tag = colon != std::string::npos && (slash == std::string::npos || colon > slash);
  return has_tag ? image.substr(0, digest) : image;
}

static Json labels_json(const Labels& labels) {
  JsonObject out;
  for (const auto& [key, value] : labels) out[key] = value;
  return out;
}

// ---- nodes

Json node_row(const Node& n, uint64_t leader) {
  const bool manages = n.raft_id != 0, leads = manages && n.raft_id == leader;
  const NodeDescription& d = n.description;
  return Row()
      .with("id", n.meta.id)
      .with("name", d.hostname)
      .with("role", manages ? "manager" : "worker")
      .with("leader", leads)
      .with("reachable", leads || (manages && n.reachable))
      .with("state", name_of(n.state))
      .with("availability", name_of(n.spec.availability))
      .with("address", n.address)
      .with("cpus", static_cast<double>(d.nano_cpus) / 1e9)
      .with("memory", d.memory_bytes)
      .with("os", d.os)
      .with("arch", d.architecture)
      .with("engine", d.engine_version)
      .with("labels", labels_json(n.spec.labels))
      .with("since", n.state == NodeState::kReady ? WallTime{} : n.meta.updated)
      .with("message", n.message)
      .done();
}

// ---- services

static JobProgress count_tasks(const Store& store, const Service& s) {
  if (is_job(s.spec.mode)) return progress_of(store, s);
  const ReplicaCount count = count_replicas(store, s);
  JobProgress out;
  out.running = count.running;
  out.desired = count.desired;
  return out;
}

/// How many tasks of a job must end well; 0: it runs for good.
static uint64_t completions_of(const Service& s, const JobProgress& count) {
  if (s.spec.mode == ServiceMode::kReplicatedJob) return s.spec.total_completions;
  return s.spec.mode == ServiceMode::kGlobalJob ? count.completed + count.desired : 0;
}

static Json ports_json(const std::vector<PortConfig>& ports) {
  JsonArray out;
  for (const auto& p : ports)
    out.push_back(Row()
                      .with("published", p.published)
                      .with("target", p.target)
                      .with("protocol", p.protocol)
                      .with("mode", p.mode)
                      .done());
  return out;
}

/// How many slots have had their turn in an update.
static uint64_t turns_over(const Store& store, const Service& s) {
  uint64_t out = 0;
  for (const auto& id : store.by.tasks_of(s.meta.id)) {
    const ClusterTask& t = *store.task(id);
    out +=
        t.desired == TaskState::kRunning && t.spec_version == s.update->target && t.verdict != Verdict::kOpen;
  }
  return std::min(out, s.update->slots);
}

static Json update_json(const Store& store, const Service& s) {
  if (!s.update) return nullptr;
  const UpdateStatus& u = *s.update;
  return Row()
      .with("state", u.state)
      .with("started", u.started)
      .with("completed", u.completed)
      .with("message", u.message)
      .with("done", turns_over(store, s))
      .with("failed", u.failures)
      .with("total", u.slots)
      .with("image_before", s.previous ? image_shown(s.previous->task.container.image) : "")
      .done();
}

static Json networks_json(const Store& store, const Service& s) {
  JsonArray out;
  for (const auto& n : s.spec.task.networks) {
    const ClusterNetwork* known = find_network(store, n.target);
    out.push_back(Json(known ? known->meta.id : n.target));
  }
  return out;
}

/// What its labels ask of the swarm: {"autoscale": "2..10 cpu=70%"}.
static Json wishes_json(const Labels& labels) {
  constexpr std::string_view kOurs = "panal.";
  JsonObject out;
  for (const auto& [key, value] : labels)
    if (key.starts_with(kOurs)) out[key.substr(kOurs.size())] = value;
  return out;
}

Json service_row(const Store& store, const Service& s) {
  const auto stack = s.spec.labels.find("com.docker.stack.namespace");
  const JobProgress count = count_tasks(store, s);
  return Row()
      .with("id", s.meta.id)
      .with("name", s.spec.name)
      .with("index", s.meta.version)
      .with("stack", stack == s.spec.labels.end() ? "" : stack->second)
      .with("mode", mode_name(s.spec.mode))
      .with("wanted", count.desired)
      .with("running", count.running)
      .with("completed", count.completed)
      .with("total", completions_of(s, count))
      .with("image", image_shown(s.spec.task.container.image))
      .with("created", s.meta.created)
      .with("updated", s.meta.updated)
      .with("ports", ports_json(s.ports.empty() ? s.spec.ports : s.ports))
      .with("networks", networks_json(store, s))
      .with("labels", labels_json(s.spec.labels))
      .with("previous", s.previous.has_value())
      .with("update", update_json(store, s))
      .with("asks", wishes_json(s.spec.labels))
      .done();
}

// ---- tasks

static Json refusal_json(const Waiting::Refusal& r) {
  return Row()
      .with("node", r.node_id)
      .with("reason", r.obstacle.code)
      .with("what", r.obstacle.what)
      .with("free", r.obstacle.free)
      .with("needed", r.obstacle.needed)
      .done();
}

static Json why_json(const std::optional<Waiting>& why) {
  if (!why) return nullptr;
  JsonArray nodes, help;
  for (const auto& refusal : why->nodes) nodes.push_back(refusal_json(refusal));
  for (const auto& command : why->help) help.push_back(JsonObject{{"command", command}});
  return Row()
      .with("code", why->code)
      .with("text", why->text)
      .with("node", why->node_id)
      .with("until", why->until)
      .with("nodes", nodes)
      .with("more", why->more)
      .with("help", help)
      .done();
}

Json task_row(const ClusterTask& t, const std::optional<Waiting>& why) {
  const bool is_ill = t.status.state == TaskState::kRunning && !t.status.healthy;
  return Row()
      .with("id", t.meta.id)
      .with("service", t.service_id)
      .with("slot", t.slot)
      .with("node", t.node_id)
      .with("state", name_of(t.status.state))
      .with("wanted", wish_of(t))
      .with("since", t.status.time)
      .with("created", t.meta.created)
      .with("image", image_shown(t.spec.container.image))
      .with("container", t.status.container_id)
      .with("health", is_ill ? "unhealthy" : "")
      .with("message", t.status.message)
      .with("error", t.status.error)
      .with("exit", t.status.exit_code.value_or(0))
      .with("why", why_json(why))
      .done();
}

// ---- the rest

Json network_row(const ClusterNetwork& n) {
  return Row()
      .with("id", n.meta.id)
      .with("name", n.network.name)
      .with("driver", n.network.driver)
      .with("scope", "swarm")
      .with("ingress", n.network.ingress)
      .with("subnet", n.network.pools.empty() ? "" : n.network.pools.front().subnet)
      .done();
}

Json secret_row(const SecretObject& s) {
  return Row()
      .with("id", s.meta.id)
      .with("name", s.name)
      .with("created", s.meta.created)
      .with("updated", s.meta.updated)
      .done();
}

}  // namespace panal
