#include "daemon/project_services.h"

#include <algorithm>

#include "agent/fact_source.h"
#include "agent/facts/container_facts.h"
#include "base/json_path.h"
#include "base/log.h"
#include "container/lifecycle/health.h"
#include "daemon/checkpoint_routes.h"
#include "daemon/client_job.h"
#include "node/swarm_node.h"
#include "sys/loop/async_fd.h"
#include "sys/process/unpack_process.h"

namespace panal {

static constexpr Duration kFirstExpiryDelay = 5min, kExpiryInterval = 6h, kExpiryTimeout = 2h;
static constexpr Duration kPortRefreshInterval = 2s;
static constexpr size_t kMaxActivityBytes = 500;

ProjectServices::ProjectServices(AsioLoop& loop, const DaemonOptions& options, Api& api, HttpServer& server,
                                 FactSource& facts, const std::string& program_dir)
    : loop_(loop),
      options_(options),
      deps_(api.deps()),
      http_(server),
      facts_(facts),
      client_path_(program_dir + "/panal"),
      server_({loop, deps_.swarm.transport(), [this] { return deps_.swarm.node_id(); },
               [this](const Peer& peer) { return check_permitted(peer.node_id == deps_.swarm.node_id()); },
               std::bind_front(&ProjectServices::carry_out, this),
               std::bind_front(&ProjectServices::observe, this),
               std::bind_front(&ProjectWatch::attend, &watch_)}),
      jobs_(loop, api, client_path_, options.exec_root + "/jobs"),
      last_runs_(loop, deps_.containers, options.data_root),
      watch_(loop, deps_.containers) {
  for (const std::string mode : {"prepare", "upload", "operate"}) {
    const auto handler = [this, mode](ApiDeps&, Call& call) { return handle_home_job(mode, call); };
    api.route("POST", "/panal/projects/" + mode, Access::kAdmin, handler);
    api.route("POST", "/panal/nodes/{}/projects/" + mode, Access::kAdmin, handler, RouteScope::kSwarmNodes);
  }
  add_checkpoint_routes(api, watch_, [this] { return server_.list_busy_projects(); });
  api.route("GET", "/panal/projects/{}/first-starts/{}", Access::kAdmin, [this](ApiDeps&, Call& call) {
    return call.reply_json(200, JsonObject{{"FirstStart", server_.is_first_start(call.arg(0), call.arg(1))}});
  });
  scope_.spawn(expire_checkpoints());
}

Task<void> ProjectServices::expire_checkpoints() {
  const auto has_checkpoints = [dir = options_.data_root + "/project-state/"] {
    return std::ranges::any_of(list_dir_or_empty(dir),
                               [&dir](const std::string& name) { return exists(dir + name + "/data.json"); });
  };
  for (Duration delay = kFirstExpiryDelay; co_await sleep_unless_cancelled(loop_, delay, stop_);
       delay = kExpiryInterval) {
    if (!co_await blocking(loop_, has_checkpoints)) continue;
    const Result<std::string> response = co_await run_timed_client("expire", "", kExpiryTimeout, stop_);
    const std::string error =
        response ? string_at(parse_json(*response).value_or(nullptr), {"Error"}) : response.error().message;
    if (!error.empty() && !stop_.is_cancelled())
      log::warn("failed to remove expired checkpoints", {{"error", error}});
  }
}

// On such a node, a manager's services are not root, so its projects must not be either.
Result<> ProjectServices::check_permitted(bool is_own_request) const {
  if (is_own_request || std::ranges::count(deps_.system_info.security_options, "name=userns") == 0) return {};
  return fail(Code::kForbidden, "node " + deps_.system_info.node_name +
                                    " uses userns-remap, so other managers may not deploy containers to it");
}

Result<std::vector<std::string>> ProjectServices::prepare_client(std::string mode) {
  if (!is_listening_) {
    TRY(Fd socket, listen_unix(home_socket_path(options_), 0600, /*group=*/""));
    http_.listen(std::move(socket), HttpServer::Origin::kLocal);
    is_listening_ = true;
  }
  return std::vector<std::string>{client_path_, "__home", home_socket_path(options_), options_.data_root,
                                  std::move(mode)};
}

Task<Result<std::string>> ProjectServices::run_client(std::string mode, Source input, Sink output,
                                                      CancelToken& cancel) {
  CO_TRY(auto argv, prepare_client(std::move(mode)));
  co_return co_await run_client_job(loop_, std::move(argv), std::move(input), std::move(output), cancel);
}

Task<Result<std::string>> ProjectServices::run_timed_client(std::string mode, std::string request,
                                                            Duration timeout, CancelToken& cancel) {
  CO_TRY(auto argv, prepare_client(std::move(mode)));
  co_return co_await run_timed_job(loop_, {std::move(argv), std::move(request), timeout}, cancel);
}

// The response has the client's output, a null byte, and its result.
Task<Result<>> ProjectServices::handle_home_job(std::string mode, Call& call) {
  CO_TRYV(check_permitted(call.node_id.empty()));
  CancelToken abandoned;
  std::shared_ptr<CancelToken> disconnected;
  const Source input = [&]() -> Task<Result<std::string>> {
    Result<std::string> chunk = co_await call.http.read_body();
    if (chunk && !chunk->empty()) co_return chunk;
    disconnected = call.cancel_on_disconnect();
    disconnected->on_cancel(&abandoned, [&abandoned] { abandoned.cancel(); });
    co_return chunk;
  };
  const Sink write = [&call](std::string_view data) -> Task<Result<>> {
    if (!call.http.has_started()) CO_TRYV(co_await call.http.begin_chunked(200, "application/octet-stream"));
    co_return co_await call.http.write(data);
  };
  const Sink write_output = [&write](std::string_view data) -> Task<Result<>> {
    std::string text(data);
    std::ranges::replace(text, '\0', ' ');
    co_return co_await write(text);
  };
  const Result<std::string> response = co_await run_client(std::move(mode), input, write_output, abandoned);
  if (disconnected) disconnected->remove_callback(&abandoned);
  CO_TRYV(
      co_await write('\0' + (response ? *response : dump(JsonObject{{"Error", response.error().message}}))));
  co_return co_await call.http.end_chunked();
}

Task<stacks::HomeResult> ProjectServices::carry_out(stacks::HomeOrder order,
                                                    std::shared_ptr<CancelToken> cancel) {
  // The Docker API does not tell a container that a person has stopped from one that has failed.
  co_await facts_.refresh();
  std::vector<std::string> stopped;
  for (const stacks::HomeContainer& container : observe(order.project))
    if (!container.is_up && container.facts.status == ContainerStatus::kStopped)
      stopped.push_back(container.facts.id);
  JsonObject request = to_json(order).get_object();
  request["Stopped"] = to_json(stopped);
  std::string line;
  const Sink report = [&](std::string_view data) -> Task<Result<>> {
    for (const char c : data)
      if (c == '\n')
        server_.report_activity(order.project, to_utf8(std::exchange(line, {})));
      else if (line.size() < kMaxActivityBytes)
        line += c;
    co_return Result<>{};
  };
  const auto response = co_await run_client("converge", single_chunk_source(dump(request)), report, *cancel);
  const auto result = response ? decode_json<stacks::HomeResult>(*response) : fail(response.error());
  co_await facts_.refresh();
  co_return result ? *result : stacks::HomeResult{result.error().message};
}

static bool has_closed_port(const stacks::HomeContainer& container) {
  const ContainerFacts& facts = container.facts;
  if (!facts.listeners) return false;
  return !std::ranges::includes(facts.listeners->reachable, facts.published_ports) ||
         !std::ranges::includes(facts.listeners->reachable, facts.routed_ports);
}

// The facts have only the listeners of a container with a published or routed port, and may be a minute old.
// A server behind the project's own proxy exposes its port, or has the host's network.
static void add_listeners(const Container& record, std::set<uint16_t> ports, ContainerFacts& facts) {
  if (!facts.listeners && record.config.exposed_ports.empty() && network_mode(record) != "host") return;
  PortFacts& listeners = facts.listeners ? *facts.listeners : facts.listeners.emplace();
  ports.insert(listeners.reachable.begin(), listeners.reachable.end());
  listeners.reachable.assign(ports.begin(), ports.end());
}

// The facts may lag, and lack a container that has never started, so the record decides whether it is up.
std::vector<stacks::HomeContainer> ProjectServices::observe(const std::string& project) {
  static const std::vector<ContainerFacts> kNone;
  const std::vector<ContainerFacts>& known = facts_.current() ? facts_.current()->containers : kNone;
  std::vector<stacks::HomeContainer> containers;
  for (const auto& [id, live] : deps_.containers.all()) {
    const Container& record = live->record;
    const auto label = [&record](const char* name) {
      const auto found = record.config.labels.find(std::string("com.docker.compose.") + name);
      return found == record.config.labels.end() ? std::string() : found->second;
    };
    if (label("project") != project || label("oneoff") != "False" || !is_standalone_workload(record))
      continue;

    stacks::HomeContainer& container = containers.emplace_back();
    const auto found = std::ranges::find(known, id, &ContainerFacts::id);
    container.facts = found != known.end()
                          ? *found
                          : make_container_facts(record, live->memory, {}, {}).value_or(ContainerFacts());
    if (container.facts.id.empty()) container.facts.status = ContainerStatus::kStopped;
    container.facts.id = id;
    container.facts.service = label("service");
    container.is_up = is_up(record.state.phase);
    container.has_health_check = has_health_check(record);
    container.uptime = container.is_up ? (loop_.wall_now() - record.state.started_at).count() : 0;
    container.restarts = static_cast<uint64_t>(record.restart_count);
    if (const auto& probes = record.state.health_log; !probes.empty())
      container.probe_age = std::max<Duration>(loop_.wall_now() - probes.back().start, 0s).count();
    if (const std::set<uint16_t>* ports = watch_.find_ports(record))
      add_listeners(record, *ports, container.facts);
    if (const ActivityMeter* meter = watch_.find_meter(record)) {
      container.idle_time = meter->idle_time().count();
      container.is_busy = meter->is_busy();
    }
  }
  // By itself, the observer looks at a port that has long been closed only once a minute.
  if (std::ranges::any_of(containers, has_closed_port) && loop_.now() >= next_refresh_) {
    next_refresh_ = loop_.now() + kPortRefreshInterval;
    scope_.spawn(facts_.refresh());
  }
  return containers;
}

}  // namespace panal
