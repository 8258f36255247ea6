// Handles the /lab routes of the web UI. Every change runs `panal lab` as a child process, so the web UI and
// the command line behave identically.
#include <unistd.h>

#include <algorithm>

#include "base/json.h"
#include "base/path.h"
#include "base/text.h"
#include "cli/ui/http/proxy.h"
#include "cli/ui/lab_handler.h"
#include "client/client.h"
#include "lab/membership.h"
#include "lab/rootless_prerequisites.h"
#include "lab/ui/port_forwarder.h"
#include "lab/ui/requests.h"
#include "lab/ui/state.h"
#include "lab/ui/terminal.h"
#include "lab/ui/upload.h"
#include "sys/process/spawn.h"

namespace panal {

namespace {

constexpr Duration kKeepAliveInterval = 30s;  // between empty objects on an idle stream
constexpr Duration kCommandTimeout = 600s;    // enough for 60 nodes on a slow machine
constexpr Duration kProbeInterval = 500ms;
constexpr size_t kMaxBodyBytes = 4096;

Task<Result<>> reply_line(HttpExchange& http, int status, std::string line) {
  co_await http.reply(status, line + "\n");
  co_return Result<>{};
}

class LabUiHandler final : public cli::LabHandler {
 public:
  LabUiHandler(AsioLoop& loop, const cli::LabHandlerOptions& options)
      : loop_(loop),
        name_(options.name),
        program_(options.bin_dir + "/panal"),
        lab_(options.name),
        is_ui_cluster_(lab_.owns_api_host(options.daemon_host)),
        watch_(loop),
        ports_(loop, [this] { return reachable_targets(); }) {}

  Task<void> handle(HttpExchange& http) override;
  Task<void> shut_down() override;

 private:
  struct NodeRoute {
    std::string node, rest;  // from /lab/nodes/NODE/REST
  };
  Task<Result<>> dispatch(HttpExchange& http);
  Task<Result<>> proxy_to_cluster(HttpExchange& http);
  Task<Result<>> handle_node(HttpExchange& http, const NodeRoute& route);
  Task<Result<>> open_terminal(HttpExchange& http, const LabNode& node);
  Task<Result<>> accept_file(HttpExchange& http, const LabNode& node);
  Task<Result<>> move_node(HttpExchange& http, const LabNode& node);
  Task<Result<>> stream_state(HttpExchange& http);
  Task<Result<>> stream_probes(HttpExchange& http, uint16_t port);
  Task<Result<>> open_port(HttpExchange& http);
  Task<Result<>> start_command(HttpExchange& http, std::vector<std::string> args);
  Task<void> run_command(std::vector<std::string> args);
  Task<void> load_image(std::string image);
  Task<Result<>> accept_image(HttpExchange& http, const Json& json);
  Task<void> watch_state();
  void reload() { (void)lab_.load(); }  // A lab that does not exist has no nodes.
  void refresh();
  std::vector<NodeTarget> reachable_targets();

  AsioLoop& loop_;
  const std::string name_, program_;
  LabState lab_;
  const bool is_ui_cluster_;  // the UI's own daemon is a node of this lab
  const bool needs_root_ = ::geteuid() != 0 && !examine_rootless_host();
  LabWatcher watch_;
  PortForwarder ports_;
  LabActivity activity_;
  std::map<std::string, int> terminals_;  // session leaders by node and terminal name
  std::string state_line_;                // the current state, as sent to browsers
  Event changed_;
  bool is_watching_ = false, is_stopping_ = false;
  Scope scope_;
};

// Reloads the lab, and wakes the state streams if its state has changed.
void LabUiHandler::refresh() {
  reload();
  if (lab_.nodes().empty()) activity_.image.clear();  // The image was deleted with the lab.
  std::string line = lab_state_line(lab_, activity_);
  if (line == state_line_) return;
  state_line_ = std::move(line);
  changed_.notify(loop_);
}

// Keeps `state_line_` current until shutdown. The first reload finds the daemons to watch, and refresh()
// reads the state again after the watch has started, so that no change is missed.
Task<void> LabUiHandler::watch_state() {
  do {
    reload();
    watch_.watch(lab_.dir(), lab_.nodes());
    refresh();
  } while (co_await watch_.wait_for_change());
}

// Handles GET /lab. It sends the lab's state as a line of JSON, and again after each change, until the
// browser disconnects.
Task<Result<>> LabUiHandler::stream_state(HttpExchange& http) {
  // If the lab is unavailable, the stream only reports why. Otherwise, the first stream starts the watcher
  // that all streams share.
  if (needs_root_)
    state_line_ = "{\"available\":false,\"why\":\"root\"}\n";
  else if (!std::exchange(is_watching_, true))
    scope_.spawn(watch_state());
  // A disconnect must end the wait below.
  http.on_close([this] { changed_.notify(loop_); });
  CO_TRYV(co_await http.begin_chunked(200, "application/json"));
  std::string last_sent;
  while (!is_stopping_ && !http.is_closed()) {
    if (last_sent != state_line_) {
      last_sent = state_line_;
      CO_TRYV(co_await http.write(last_sent));
    } else if (!co_await changed_.wait(loop_, kKeepAliveInterval)) {
      CO_TRYV(co_await http.write("{}\n"));
    }
  }
  co_return co_await http.end_chunked();
}

// Runs `panal lab` with `args`. Browsers receive its progress and its error through the state stream.
Task<void> LabUiHandler::run_command(std::vector<std::string> args) {
  const std::string command = args[0];
  activity_.error.clear();
  activity_.is_starting |= command == "up";
  activity_.is_stopping |= command == "down";
  refresh();
  std::vector<std::string> argv = {program_, "lab", "--name", name_};
  argv.insert(argv.end(), args.begin(), args.end());
  const auto result = co_await run_program(loop_, std::move(argv), {}, kCommandTimeout);
  if (!result)
    activity_.error = result.error().message;
  else if (result->status != 0)
    activity_.error = trim(result->err);
  if (command == "up") activity_.is_starting = false;
  if (command == "down") activity_.is_stopping = false;
  refresh();
}

// Responds with 202 at once and runs the command in the background. The state stream reports its outcome.
Task<Result<>> LabUiHandler::start_command(HttpExchange& http, std::vector<std::string> args) {
  scope_.spawn(run_command(std::move(args)));
  co_return co_await reply_line(http, 202, "{}");
}

// Runs `panal lab load` and reports the outcome in `activity_`. The command copies the image from the default
// daemon of the environment in which the web UI was started.
Task<void> LabUiHandler::load_image(std::string image) {
  activity_.image = image;
  activity_.is_image_loaded = false;
  co_await run_command({"load", "--", std::move(image)});
  activity_.is_image_loaded = activity_.error.empty();
  if (!activity_.is_image_loaded) {
    activity_.image.clear();
    activity_.error.erase(0, activity_.error.rfind('\n') + 1);  // Pull progress precedes the error message.
  }
  refresh();
}

// Handles POST /lab/images. It responds at once and loads the image in the background, one image at a time.
Task<Result<>> LabUiHandler::accept_image(HttpExchange& http, const Json& json) {
  const std::string image = string_at(json, {"image"});
  if (image.empty()) co_return fail(Code::kInvalid, "\"image\" must be an image name");
  if (!activity_.image.empty() && !activity_.is_image_loaded)
    co_return fail(Code::kConflict,
                   activity_.image + " is still being loaded; try again when it has finished");
  scope_.spawn(load_image(image));
  co_return co_await reply_line(http, 202, "{}");
}

// Returns the key in `terminals_` of the terminal that the request names.
std::string terminal_name(const HttpRequest& request, const LabNode& node) {
  return node.name + "/" + request.param("terminal");
}

// Runs `panal lab shell` on the node, and connects the browser to its terminal until the session ends.
Task<Result<>> LabUiHandler::open_terminal(HttpExchange& http, const LabNode& node) {
  const HttpRequest& request = http.request();
  const std::string shell = exists("/bin/bash") ? "/bin/bash" : "/bin/sh",
                    name = terminal_name(request, node);
  int leader_pid = 0;
  TerminalOptions options;
  options.argv = {program_, "lab", "--name", name_, "shell", node.name};
  options.env = {"TERM=xterm-256color", "SHELL=" + shell};
  options.rows = static_cast<int>(parse_int(request.param("rows")).value_or(0));
  options.columns = static_cast<int>(parse_int(request.param("cols")).value_or(0));
  // accept_file() uses this PID to store uploads in the terminal's working directory.
  options.on_start = [&](int pid) { terminals_[name] = leader_pid = pid; };
  co_await serve_terminal(loop_, http, std::move(options));
  const auto entry = terminals_.find(name);
  // A newer terminal with the same name may have replaced the entry.
  if (entry != terminals_.end() && entry->second == leader_pid) terminals_.erase(entry);
  co_return Result<>{};
}

// Stores an uploaded file on the node, in the working directory of the request's terminal, and responds with
// that directory.
Task<Result<>> LabUiHandler::accept_file(HttpExchange& http, const LabNode& node) {
  const HttpRequest& request = http.request();
  if (!is_running(node)) co_return fail(Code::kUnavailable, node.name + " is powered off; start it first");
  const auto terminal = terminals_.find(terminal_name(request, node));
  FileUpload file{
      .name = request.param("name"), .overwrite = request.flag("replace"), .node_pid = node.init_pid};
  if (terminal != terminals_.end()) file.terminal_pid = terminal->second;
  CO_TRY(const std::string dir, co_await receive_upload(loop_, http, std::move(file)));
  co_return co_await reply_line(http, 200, dump(JsonObject{{"folder", dir}}));
}

std::vector<NodeTarget> LabUiHandler::reachable_targets() {
  reload();
  std::vector<NodeTarget> out;
  for (const LabNode& node : lab_.nodes())
    if (is_reachable(node)) out.push_back({lab_.client_netns_path(lab_.site_of(node)), lab_.address(node)});
  return out;
}

// Sends an HTTP request to `port` on each reachable node in turn, and streams each result as a line of JSON
// until the browser disconnects. The routing mesh publishes the port on all nodes.
Task<Result<>> LabUiHandler::stream_probes(HttpExchange& http, uint16_t port) {
  // The exchange watches for a disconnect only once it has a callback, and is_closed() relies on that.
  http.on_close([] {});
  CO_TRYV(co_await http.begin_chunked(200, "application/json"));
  for (size_t round = 0; !is_stopping_ && !http.is_closed(); ++round) {
    const auto targets = reachable_targets();
    if (targets.empty()) break;
    const NodeTarget& target = targets[round % targets.size()];
    const std::function<ProbeResult()> probe = [target, port] { return probe_http(target, port); };
    const ProbeResult result = co_await blocking(loop_, probe, Lane::kRemote);
    const JsonObject line{{"address", target.address}, {"answered", result.responded}, {"text", result.text}};
    CO_TRYV(co_await http.write(dump(line) + "\n"));
    co_await loop_.sleep(kProbeInterval);
  }
  co_return co_await http.end_chunked();
}

Result<uint16_t> parse_lab_port(const std::string& text) {
  const auto port = parse_int(text);
  if (!port || *port < 1 || *port > 65535)
    return fail(Code::kInvalid, "\"" + text + "\" is not a valid port: must be a number from 1 to 65535");
  return static_cast<uint16_t>(*port);
}

// Forwards a published port to the host. With "shown", the browser has taken the port from the cluster that
// it displays, which must then be this lab.
Task<Result<>> LabUiHandler::open_port(HttpExchange& http) {
  CO_TRY(const std::string body, co_await http.body(kMaxBodyBytes));
  CO_TRY(const Json json, parse_json(body));
  CO_TRY(const uint16_t port, parse_lab_port(string_at(json, {"port"})));
  CO_TRY(const bool for_ui_cluster, parse_bool_member(json, "shown"));
  if (for_ui_cluster && !is_ui_cluster_)
    co_return fail(Code::kNotFound, "the web UI is connected to a different cluster than this lab");
  CO_TRY(const uint16_t local_port, ports_.open(port));
  co_return co_await reply_line(http, 200, dump(JsonObject{{"port", local_port}}));
}

// Proxies to a reachable manager, or to the first reachable node if there is none.
Task<Result<>> LabUiHandler::proxy_to_cluster(HttpExchange& http) {
  const std::function<std::optional<LabNode>()> choose = [lab = lab_] {
    return LabSwarm(lab).find_reachable_node();
  };
  const auto node = co_await blocking(loop_, choose, Lane::kRemote);
  if (!node) co_return fail(Code::kUnavailable, "no lab node is running");
  co_await cli::proxy_request(loop_, http, {.host = lab_.api_host(*node)},
                              cli::daemon_target(http.request(), "/lab/engine"));
  co_return Result<>{};
}

Task<Result<>> LabUiHandler::move_node(HttpExchange& http, const LabNode& node) {
  CO_TRY(const std::string body, co_await http.body(kMaxBodyBytes));
  CO_TRY(const Json json, parse_json(body));
  CO_TRY(const LabSite site, lab_.find_site(string_at(json, {"site"})));
  co_return co_await start_command(http, {"move", node.name, site.name});
}

// Dispatches the requests under /lab/nodes/NODE. The route "engine/" is a proxy to that node's Docker API.
Task<Result<>> LabUiHandler::handle_node(HttpExchange& http, const NodeRoute& route) {
  const HttpRequest& request = http.request();
  CO_TRY(const LabNode node, lab_.find(route.node));
  if (request.method == "DELETE" && route.rest.empty())
    co_return co_await start_command(http, {"rm", node.name});
  if (route.rest.starts_with("engine/")) {
    const std::string prefix = "/lab/nodes/" + route.node + "/engine";
    co_await cli::proxy_request(loop_, http, {.host = lab_.api_host(node)},
                                cli::daemon_target(request, prefix));
    co_return Result<>{};
  }
  if (request.method == "GET" && route.rest == "terminal") co_return co_await open_terminal(http, node);
  if (request.method == "POST" && route.rest == "files") co_return co_await accept_file(http, node);
  if (request.method == "POST" && route.rest == "site") co_return co_await move_node(http, node);
  if (request.method == "POST" && (route.rest == "power" || route.rest == "network")) {
    CO_TRY(const std::string body, co_await http.body(kMaxBodyBytes));
    CO_TRY(const Json json, parse_json(body));
    CO_TRY(const bool on, parse_bool_member(json, "on"));
    const bool is_power = route.rest == "power";
    co_return co_await start_command(http,
                                     {is_power ? (on ? "start" : "kill") : (on ? "heal" : "cut"), node.name});
  }
  co_return fail(Code::kNotFound, "page not found");
}

Task<Result<>> LabUiHandler::dispatch(HttpExchange& http) {
  const HttpRequest& request = http.request();
  // The state stream comes before the check for root, because it reports to the browser whether a lab is
  // available.
  if (request.method == "GET" && request.path == "/lab") co_return co_await stream_state(http);
  if (needs_root_)
    co_return fail(Code::kForbidden, "a lab requires root; restart the web UI with: sudo panal ui");
  reload();
  if (request.path.starts_with("/lab/engine/")) co_return co_await proxy_to_cluster(http);
  constexpr std::string_view kNodes = "/lab/nodes/";
  if (request.path.starts_with(kNodes)) {
    const std::string suffix = request.path.substr(kNodes.size());
    const size_t slash = std::min(suffix.find('/'), suffix.size());
    co_return co_await handle_node(
        http, {suffix.substr(0, slash), suffix.substr(std::min(slash + 1, suffix.size()))});
  }
  constexpr std::string_view kSites = "/lab/sites/";
  if (request.method == "DELETE" && request.path.starts_with(kSites)) {
    CO_TRY(const LabSite site, lab_.find_site(request.path.substr(kSites.size())));
    co_return co_await start_command(http, {"site", "rm", site.name});
  }
  if (request.method == "GET" && request.path == "/lab/ask") {
    CO_TRY(const uint16_t port, parse_lab_port(request.param("port")));
    co_return co_await stream_probes(http, port);
  }
  if (request.method != "POST") co_return fail(Code::kNotFound, "page not found");
  if (request.path == "/lab/ports") co_return co_await open_port(http);
  CO_TRY(const std::string body, co_await http.body(kMaxBodyBytes));
  CO_TRY(const Json json, parse_json(body.empty() ? "{}" : body));
  if (request.path == "/lab/down") co_return co_await start_command(http, {"down"});
  if (request.path == "/lab/images") co_return co_await accept_image(http, json);
  CO_TRY(auto args, lab_command_args(request.path, json));
  co_return co_await start_command(http, std::move(args));
}

Task<void> LabUiHandler::handle(HttpExchange& http) {
  const auto result = co_await dispatch(http);
  if (result || http.has_started()) co_return;
  co_await cli::reply_error(http, result.error());
}

Task<void> LabUiHandler::shut_down() {
  is_stopping_ = true;
  watch_.close();
  changed_.notify(loop_);
  co_await ports_.shut_down();
  co_await scope_.join();
}

}  // namespace

std::unique_ptr<cli::LabHandler> make_lab_handler(AsioLoop& loop, const cli::LabHandlerOptions& options) {
  return std::make_unique<LabUiHandler>(loop, options);
}

std::string find_lab_host(const std::string& name) {
  LabState lab(name);
  if (!lab.load()) return "";
  const auto node = LabSwarm(lab).find_reachable_node();
  return node ? lab.api_host(*node) : "";
}

}  // namespace panal
