#include "migration/docker_swarm.h"

#include <sys/stat.h>

#include <thread>

#include "base/text.h"
#include "client/swarm.h"
#include "migration/report.h"
#include "migration/swarm_slots.h"

namespace panal::migration {

static constexpr Duration kUpdateTimeout = 20s;
static constexpr Duration kHandshakeTimeout = 20s;
static constexpr Duration kLeaderTimeout = 2min;
// All services are down meanwhile. Those with data on a node that takes longer keep waiting for it.
static constexpr Duration kNodeTimeout = 20s;
static constexpr Duration kScheduleTimeout = 10s;
// After an election, a node gets no tasks until it has connected again.
static constexpr Duration kAcceptTimeout = 45s;
static constexpr Duration kOldTaskTimeout = 2min;
// An agent reports the tasks that it has lost shortly after it has connected.
static constexpr Duration kAgentReportTime = 2s;

// Repeats the update if the engine has changed the object meanwhile. `edit` returns false if it is not
// needed.
static Result<> update_spec(const client::Client& engine, const char* collection, const std::string& id,
                            const std::function<bool(JsonObject&)>& edit) {
  return retry_until(kUpdateTimeout, [&]() -> Result<> {
    const auto object = engine.get(client::object_path(collection, id));
    if (!object) return object.error().code == Code::kNotFound ? Result<>{} : fail(object.error());
    JsonObject spec = object_at(*object, {"Spec"});
    if (!edit(spec)) return {};
    const std::string version = string_at(*object, {"Version", "Index"});
    TRYV(engine.post(
        client::Query(client::object_path(collection, id, "update")).add("version", version).target(), spec));
    return {};
  });
}

Result<> set_availability(const client::Client& engine, const std::string& node_id,
                          const std::string& availability) {
  return update_spec(engine, "nodes", node_id, [&availability](JsonObject& spec) {
    return str(std::exchange(spec["Availability"], Json(availability))) != availability;
  });
}

namespace {

class SwarmResumption {
 public:
  SwarmResumption(const Host& host, const Journal& journal)
      : host_(host),
        engine_(Host::connect(journal.docker_socket)),
        engine_name_("Docker"),
        availability_(journal.availability),
        placements_(journal.placements),
        last_placements_(journal.last_placements) {}
  SwarmResumption(const Host& host, const PanalState& state)
      : host_(host),
        engine_(host.panal()),
        engine_name_("Panal"),
        availability_(state.availability),
        placements_(state.placements) {}

  Result<> run() {
    TRYV(await_nodes());
    TRY(auto displaced, find_displaced_services());
    for (const auto& [id, placement] : displaced) TRYV(scale(id, 0));
    TRYV(activate_only(""));
    if (displaced.empty()) return {};

    // The other services spread over all nodes first.
    await_scheduling();
    TRYV(await_old_tasks(displaced));
    std::vector<std::string> waiting;
    std::erase_if(displaced, [&](const auto& service) {
      const auto absent =
          std::ranges::find_if(service.second, [this](const auto& id) { return absent_.contains(id); });
      if (absent != service.second.end()) waiting.push_back(absent_.at(*absent));
      return absent != service.second.end();
    });
    host_.report("Starting the services on the nodes that have their data");
    const auto placed = place(displaced);
    TRYV(activate_only(""));
    TRYV(Result<>(placed));
    if (waiting.empty()) return {};
    return fail(Code::kUnavailable, "the services with data on " + summarize_names(waiting) +
                                        " stay at 0 replicas until " + engine_name_ + " is ready there");
  }

  Result<> restore_paused_nodes() const {
    const auto is_paused = [](const auto& node) { return node.second == "pause"; };
    if (std::ranges::none_of(availability_, is_paused)) return {};
    // Such a node first gets the tasks of its global services back.
    std::this_thread::sleep_for(kAgentReportTime);
    await_scheduling();
    for (const auto& node : availability_)
      if (is_paused(node)) TRYV(set_availability(engine_, node.first, "pause"));
    return {};
  }

 private:
  Result<> find_absent_nodes() {
    TRY(const Json info, engine_.get("/info"));
    if (string_at(info, {"Swarm", "LocalNodeState"}) == "locked")
      return fail(Code::kUnavailable, kPermanentFailure,
                  "Docker's swarm is locked: run 'docker swarm unlock' on each manager");
    TRY(const JsonArray nodes, read_list(engine_, "/nodes"));
    absent_.clear();
    for (const Json& node : nodes)
      if (string_at(node, {"Status", "State"}) != "ready") absent_[id_of(node)] = display_name(node);
    return {};
  }

  Result<> await_nodes() {
    TRYV(retry_until(kLeaderTimeout, [this] { return find_absent_nodes(); }));
    if (retry_until(kNodeTimeout, [this]() -> Result<> {
          TRYV(find_absent_nodes());
          return absent_.empty() ? Result<>{} : fail(Code::kUnavailable, "");
        }))
      return {};
    for (const auto& [id, hostname] : absent_)
      host_.report("Continuing without " + hostname + ", on which " + engine_name_ + " is not ready");
    return {};
  }

  // A service that was deployed again under Panal had another ID there.
  Placement follow_data(const Json& service, Placement placement) const {
    const auto last = last_placements_.find(display_name(service));
    if (last == last_placements_.end()) return placement;
    for (size_t i = 0; i < std::min(placement.size(), last->second.size()); ++i)
      if (!last->second[i].empty()) placement[i] = last->second[i];
    return placement;
  }

  Result<std::map<std::string, Placement>> find_displaced_services() const {
    // An attempt ends with all nodes active. Until one has, a task that seems to run may be stopping, or its
    // node may be off.
    TRY(const JsonArray nodes, read_list(engine_, "/nodes"));
    const bool is_paused = std::ranges::any_of(nodes, [this](const Json& node) {
      return availability_.contains(id_of(node)) && string_at(node, {"Spec", "Availability"}) == "pause";
    });
    std::map<std::string, Placement> displaced;
    for (const Duration delay : {Duration(0s), kAgentReportTime}) {
      if (displaced.size() == placements_.size()) break;
      std::this_thread::sleep_for(delay);
      TRY(const JsonArray tasks, read_list(engine_, "/tasks"));
      TRY(const JsonArray services, read_list(engine_, "/services"));
      for (const auto& [id, placement] : placements_) {
        const Json* service = find_by_id(services, id);
        if (service && (is_paused || running_tasks(*service, tasks).size() < placement.size()))
          displaced[id] = follow_data(*service, placement);
      }
    }
    return displaced;
  }

  // A new task must not share its volumes with one that is still stopping. A node on which that takes too
  // long counts as absent.
  Result<> await_old_tasks(const std::map<std::string, Placement>& services) {
    std::set<std::string> busy;
    const auto ended = retry_until(kOldTaskTimeout, [&]() -> Result<> {
      busy.clear();
      TRYV(find_absent_nodes());
      TRY(const JsonArray tasks, read_list(engine_, "/tasks"));
      for (const Json& task : tasks)
        if (const std::string node_id = string_at(task, {"NodeID"});
            services.contains(string_at(task, {"ServiceID"})) &&
            string_at(task, {"Status", "State"}) == "running" && availability_.contains(node_id) &&
            !absent_.contains(node_id))
          busy.insert(node_id);
      return busy.empty() ? Result<>{} : fail(Code::kUnavailable, "");
    });
    if (busy.empty()) return ended;
    TRY(const JsonArray nodes, read_list(engine_, "/nodes"));
    for (const Json& node : nodes)
      if (busy.contains(id_of(node)))
        absent_[id_of(node)] = display_name(node) + " (where a task is still stopping)";
    return {};
  }

  Result<> scale(const std::string& id, size_t replicas) const {
    return update_spec(engine_, "services", id, [replicas](JsonObject& spec) {
      spec["Mode"] = JsonObject{{"Replicated", JsonObject{{"Replicas", replicas}}}};
      return true;
    });
  }

  // An empty ID selects all nodes.
  Result<> activate_only(const std::string& node_id) const {
    for (const auto& [id, availability] : availability_)
      if (!node_id.empty() && id != node_id) TRYV(set_availability(engine_, id, "pause"));
    for (const auto& [id, availability] : availability_)
      if (node_id.empty() || id == node_id) TRYV(set_availability(engine_, id, "active"));
    return {};
  }

  // A task that stays pending would also do so without the migration.
  void await_scheduling() const {
    (void)retry_until(kScheduleTimeout, [this]() -> Result<> {
      TRY(const JsonArray tasks, read_list(engine_, "/tasks"));
      const auto is_unassigned = [](const Json& task) {
        const std::string desired = string_at(task, {"DesiredState"});
        const std::string state = string_at(task, {"Status", "State"});
        return (state == "new" || state == "pending") && (desired == "running" || desired == "ready");
      };
      return std::ranges::any_of(tasks, is_unassigned) ? fail(Code::kUnavailable, "") : Result<>{};
    });
  }

  // Waits until nodes have accepted tasks for `count` slots, because the next slot may otherwise get the same
  // node. Returns false if a node does not respond, since Docker would then move the task away from its data.
  bool await_acceptance(const std::string& id, size_t count, const std::string& node_id) const {
    bool is_unanswered = false;
    const auto are_accepted = [&]() -> Result<> {
      const client::Filters filters{
          {"service", id}, {"desired-state", "running"}, {"desired-state", "ready"}};
      is_unanswered = true;
      TRY(const auto tasks, engine_.tasks().list(filters));
      is_unanswered =
          std::ranges::count(tasks, client::TaskInfo::State::kAssigned, &client::TaskInfo::state) > 0;
      const auto assigned =
          std::ranges::count_if(tasks, [](const client::TaskInfo& task) { return !task.node_id.empty(); });
      return static_cast<size_t>(assigned) == count && !is_unanswered ? Result<>{}
                                                                      : fail(Code::kUnavailable, "");
    };
    if (node_id.empty()) return retry_until(kScheduleTimeout, are_accepted) || !is_unanswered;
    if (retry_until(kAcceptTimeout, are_accepted)) return true;
    // A task that waits for its node would start on the next one that becomes active.
    const auto node = engine_.get(client::object_path("nodes", node_id));
    if (!node) return !is_unanswered && node.error().code == Code::kNotFound;
    return !is_unanswered && string_at(*node, {"Status", "State"}) == "ready";
  }

  Result<> place(const std::map<std::string, Placement>& services) const {
    std::map<std::pair<size_t, std::string>, std::vector<std::string>> rounds;  // by replica count and node
    for (const auto& [id, placement] : services)
      for (size_t i = 0; i < placement.size(); ++i) rounds[{i + 1, placement[i]}].push_back(id);
    for (const auto& [round, ids] : rounds) {
      const auto& [replicas, node_id] = round;
      // Docker does not know a node that has joined under Panal.
      const std::string target = availability_.contains(node_id) ? node_id : "";
      TRYV(activate_only(target));
      for (const std::string& id : ids) TRYV(scale(id, replicas));
      if (std::ranges::all_of(ids,
                              [&](const std::string& id) { return await_acceptance(id, replicas, target); }))
        continue;
      for (const std::string& id : ids) TRYV(scale(id, 0));
      return fail(Code::kUnavailable, "a node does not accept its tasks");
    }
    // Otherwise, `docker service rollback` would remove the last replica.
    for (const auto& [id, placement] : services) TRYV(scale(id, placement.size()));
    return {};
  }

  const Host& host_;
  const client::Client engine_;
  const std::string engine_name_;
  const std::map<std::string, std::string> availability_;
  const std::map<std::string, Placement> placements_, last_placements_;
  std::map<std::string, std::string> absent_;  // the hostnames of the nodes that are not ready, by ID
};

}  // namespace

Result<> resume_docker_swarm(const Host& host, const Journal& journal) {
  return SwarmResumption(host, journal).run();
}

Result<> resume_panal_swarm(const Host& host, const PanalState& state) {
  SwarmResumption resumption(host, state);
  // Unlike the return to Docker, this is not repeated.
  if (const auto resumed = resumption.run(); !resumed)
    return fail(resumed.error().code,
                resumed.error().message +
                    "; afterwards, start any service that has 0 replicas with 'panal service scale'");
  return resumption.restore_paused_nodes();
}

Result<> restore_paused_nodes(const Host& host, const Journal& journal) {
  return SwarmResumption(host, journal).restore_paused_nodes();
}

bool has_first_manager_returned(const Journal& journal) {
  const std::string ca_file = kStateDir + std::string("/docker-ca.pem");
  if (!exists(ca_file) && !write_file_atomic(ca_file, journal.docker_ca)) return false;
  const std::string host = "tcp://" + journal.first_manager_address;
  auto socket = client::dial({.host = host});
  // Only a manager's certificate has this name.
  return socket && client::set_socket_timeout(*socket, kHandshakeTimeout) &&
         client::start_tls(std::move(*socket), {.host = host, .tls = true, .ca = ca_file}, "swarm-manager");
}

int64_t docker_certificate_time(const Journal& journal) {
  struct stat status{};
  if (::stat((journal.docker_root + "/swarm/certificates/swarm-node.crt").c_str(), &status) != 0) return 0;
  return status.st_mtime;
}

}  // namespace panal::migration
