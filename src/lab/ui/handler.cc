// The playground by clicks: what `panal ui` answers below /lab. Whatever changes a playground is done by the
// command `panal lab`, as a program of its own, so that a click and a line in a terminal are the same.
#include <unistd.h>

#include <algorithm>

#include "base/json.h"
#include "base/path.h"
#include "base/text.h"
#include "cli/ui/lab_handler.h"
#include "cli/ui/proxy.h"
#include "client/client.h"
#include "lab/ui/port_forwarder.h"
#include "lab/ui/state.h"
#include "lab/ui/terminal.h"
#include "lab/ui/upload.h"
#include "lab/ui/watcher.h"
#include "sys/process/spawn.h"

namespace panal {

namespace {

constexpr Duration kPulse = 30s;         // an empty line, so that the page knows that the connection lives
constexpr Duration kLongestWork = 600s;  // for sixty nodes on a slow machine
constexpr Duration kBetweenAsking = 500ms;
constexpr size_t kLongestBody = 4096;

Task<Result<>> say(HttpExchange& http, int status, std::string line) {
  co_await http.reply(status, line + "\n");
  co_return Result<>{};
}

class Serving final : public cli::Playground {
 public:
  Serving(AsioLoop& loop, const cli::PlaygroundWish& wish)
      : loop_(loop),
        name_(wish.name),
        panal_(wish.folder + "/panal"),
        lab_(wish.name, wish.folder),
        is_shown_(wish.engine.starts_with("unix://" + lab_.folder() + "/")),
        watch_(loop),
        ports_(loop, lab_.network_of("switch")) {}

  Task<void> answer(HttpExchange& http) override;
  Task<void> end() override;

 private:
  struct Place {
    std::string node, rest;  // of /lab/nodes/NODE/REST
  };
  Task<Result<>> answer_known(HttpExchange& http);
  Task<Result<>> answer_cluster(HttpExchange& http);
  Task<Result<>> answer_node(HttpExchange& http, const Place& place);
  Task<Result<>> open_terminal(HttpExchange& http, const LabNode& node);
  Task<Result<>> accept_file(HttpExchange& http, const LabNode& node);
  Task<Result<>> follow(HttpExchange& http);
  Task<Result<>> ask(HttpExchange& http, uint16_t port);
  Task<Result<>> open_port(HttpExchange& http);
  Task<Result<>> accept(HttpExchange& http, std::vector<std::string> words);
  Task<void> work(std::vector<std::string> words);
  Task<void> bring(std::string image);
  Task<Result<>> accept_image(HttpExchange& http, const Json& json);
  Task<void> look();
  void refresh();
  std::vector<std::string> reachable() const;

  AsioLoop& loop_;
  const std::string name_, panal_;
  Lab lab_;
  const bool is_shown_;  // the page's first tab has its cluster, too
  LabWatch watch_;
  OpenPorts ports_;
  LabWork work_;
  std::map<std::string, int>
      terminals_;     // that are open: the leading process, by node and the page's name for it
  std::string line_;  // what the page is told
  Event news_;
  bool looks_ = false, ending_ = false;
  Scope scope_;
};

// ---- what it is like now

void Serving::refresh() {
  (void)lab_.load();
  if (lab_.nodes().empty()) work_.image.clear();  // it went with the playground
  std::string line = lab_line(lab_, work_);
  if (line == line_) return;
  line_ = std::move(line);
  news_.notify(loop_);
}

Task<void> Serving::look() {
  do {
    (void)lab_.load();
    watch_.aim(lab_.folder(), lab_.nodes());
    refresh();
  } while (co_await watch_.changed());
}

Task<Result<>> Serving::follow(HttpExchange& http) {
  if (::geteuid() != 0)
    line_ = "{\"available\":false,\"why\":\"root\"}\n";
  else if (!std::exchange(looks_, true))
    scope_.spawn(look());
  http.on_close([this] { news_.notify(loop_); });
  CO_TRYV(co_await http.begin(200, "application/json"));
  std::string told;
  while (!ending_ && !http.closed()) {
    if (told != line_) {
      told = line_;
      CO_TRYV(co_await http.write(told));
    } else if (!co_await news_.wait(loop_, kPulse)) {
      CO_TRYV(co_await http.write("{}\n"));
    }
  }
  co_return co_await http.end();
}

// ---- what changes it

Task<void> Serving::work(std::vector<std::string> words) {
  const std::string verb = words[0];
  work_.error.clear();
  work_.starts |= verb == "up";
  work_.ends |= verb == "down";
  refresh();
  std::vector<std::string> argv = {panal_, "lab", "--name", name_};
  argv.insert(argv.end(), words.begin(), words.end());
  const auto done = co_await run_program(loop_, std::move(argv), {}, kLongestWork);
  if (!done)
    work_.error = done.error().message;
  else if (done->status != 0)
    work_.error = trim(done->err);
  if (verb == "up") work_.starts = false;
  if (verb == "down") work_.ends = false;
  refresh();
}

Task<Result<>> Serving::accept(HttpExchange& http, std::vector<std::string> words) {
  scope_.spawn(work(std::move(words)));
  co_return co_await say(http, 202, "{}");
}

/// The image comes from the engine that `panal lab load` finds from where the page was started.
Task<void> Serving::bring(std::string image) {
  work_.image = image;
  work_.image_is_here = false;
  co_await work({"load", "--", std::move(image)});
  work_.image_is_here = work_.error.empty();
  if (!work_.image_is_here) {
    work_.image.clear();
    work_.error.erase(0, work_.error.rfind('\n') + 1);  // before the reason stands how far a pull has come
  }
  refresh();
}

Task<Result<>> Serving::accept_image(HttpExchange& http, const Json& json) {
  const std::string image = cli::text_at(json, {"image"});
  if (image.empty()) co_return fail(Code::kInvalid, "\"image\" must be an image name");
  if (!work_.image.empty() && !work_.image_is_here)
    co_return fail(Code::kConflict, work_.image + " is still being loaded; try again when it has finished");
  scope_.spawn(bring(image));
  co_return co_await say(http, 202, "{}");
}

// ---- terminals, and files for the folder that one is in

std::string terminal_name(const HttpRequest& r, const LabNode& node) {
  return node.name + "/" + r.param("terminal");
}

Task<Result<>> Serving::open_terminal(HttpExchange& http, const LabNode& node) {
  const HttpRequest& r = http.request();
  const std::string shell = exists("/bin/bash") ? "/bin/bash" : "/bin/sh", name = terminal_name(r, node);
  int own = 0;
  TerminalWish wish;
  wish.argv = {panal_, "lab", "--name", name_, "shell", node.name};
  wish.env = {"TERM=xterm-256color", "SHELL=" + shell};
  wish.rows = static_cast<int>(parse_int(r.param("rows")).value_or(0));
  wish.columns = static_cast<int>(parse_int(r.param("cols")).value_or(0));
  wish.on_start = [&](int pid) { terminals_[name] = own = pid; };
  co_await serve_terminal(loop_, http, std::move(wish));
  const auto known = terminals_.find(name);
  if (known != terminals_.end() && known->second == own) terminals_.erase(known);
  co_return Result<>{};
}

Task<Result<>> Serving::accept_file(HttpExchange& http, const LabNode& node) {
  const HttpRequest& r = http.request();
  if (!lab_.alive(node)) co_return fail(Code::kUnavailable, node.name + " is powered off; start it first");
  const auto terminal = terminals_.find(terminal_name(r, node));
  SentFile file{.name = r.param("name"), .replaces = r.flag("replace"), .machine = node.holder};
  if (terminal != terminals_.end()) file.terminal = terminal->second;
  CO_TRY(const std::string folder, co_await take_file(loop_, http, std::move(file)));
  co_return co_await say(http, 200, dump(JsonObject{{"folder", folder}}));
}

// ---- ports of services

std::vector<std::string> Serving::reachable() const {
  std::vector<std::string> out;
  for (const LabNode& n : lab_.nodes())
    if (lab_.alive(n) && !n.cut) out.push_back(lab_.address(n));
  return out;
}

// One node after the other, for as long as the page listens: a port of the mesh is on all of them.
Task<Result<>> Serving::ask(HttpExchange& http, uint16_t port) {
  http.on_close([] {});
  CO_TRYV(co_await http.begin(200, "application/json"));
  for (size_t turn = 0; !ending_ && !http.closed(); ++turn) {
    const auto addresses = reachable();
    if (addresses.empty()) break;
    const std::string address = addresses[turn % addresses.size()];
    const std::function<Greeting()> ask = [network = lab_.network_of("switch"), address, port] {
      return ask_inside(network, address, port);
    };
    const Greeting greeting = co_await blocking(loop_, ask, Lane::kRemote);
    const JsonObject line{{"address", address}, {"answered", greeting.answered}, {"text", greeting.text}};
    CO_TRYV(co_await http.write(dump(line) + "\n"));
    co_await loop_.sleep(kBetweenAsking);
  }
  co_return co_await http.end();
}

Result<uint16_t> port_in(const std::string& text) {
  const auto port = parse_int(text);
  if (!port || *port < 1 || *port > 65535)
    return fail(Code::kInvalid, "\"" + text + "\" is not a valid port: must be a number from 1 to 65535");
  return static_cast<uint16_t>(*port);
}

/// "true" as {"name": true} has it; anything else but false is refused.
Result<bool> switch_in(const Json& json, std::string_view name) {
  const Json* found = cli::find_at(json, {name});
  if (!found || (found->is_bool() && !found->get_bool())) return false;
  if (found->is_bool()) return true;
  return fail(Code::kInvalid, "\"" + std::string(name) + "\" must be true or false");
}

Task<Result<>> Serving::open_port(HttpExchange& http) {
  CO_TRY(const std::string body, co_await http.body(kLongestBody));
  CO_TRY(const Json json, parse_json(body));
  CO_TRY(const uint16_t port, port_in(cli::text_at(json, {"port"})));
  CO_TRY(const bool of_shown, switch_in(json, "shown"));
  if (of_shown && !is_shown_)
    co_return fail(Code::kNotFound, "the web UI is connected to a different cluster than this lab");
  CO_TRY(const uint16_t here, ports_.open(port, reachable()));
  co_return co_await say(http, 200, dump(JsonObject{{"port", here}}));
}

// ---- routes

Result<std::vector<std::string>> words_of_up(const Json& json) {
  std::vector<std::string> out = {"up"};
  for (const std::string name : {"managers", "workers"}) {
    const Json* found = cli::find_at(json, {name});
    if (!found) continue;
    if (!found->is_int64()) return fail(Code::kInvalid, "\"" + name + "\" must be an integer");
    out.push_back("--" + name);
    out.push_back(std::to_string(found->get_int64()));
  }
  return out;
}

Result<std::vector<std::string>> words_of_add(const Json& json) {
  std::vector<std::string> out = {"add"};
  for (const std::string name : {"manager", "alone"}) {
    TRY(const bool wanted, switch_in(json, name));
    if (wanted) out.push_back("--" + name);
  }
  return out;
}

// Any node that speaks for the swarm; without a swarm the first one that runs.
Task<Result<>> Serving::answer_cluster(HttpExchange& http) {
  const std::function<std::optional<LabNode>()> choose = [lab = lab_] { return lab.speaker(); };
  const auto node = co_await blocking(loop_, choose, Lane::kRemote);
  if (!node) co_return fail(Code::kUnavailable, "no lab node is running");
  co_await cli::forward(loop_, http, {.host = "unix://" + lab_.socket(*node)},
                        cli::engine_target(http.request(), "/lab/engine"));
  co_return Result<>{};
}

Task<Result<>> Serving::answer_node(HttpExchange& http, const Place& place) {
  const HttpRequest& r = http.request();
  CO_TRY(const LabNode node, lab_.find(place.node));
  if (r.method == "DELETE" && place.rest.empty()) co_return co_await accept(http, {"rm", node.name});
  if (place.rest.starts_with("engine/")) {
    const std::string prefix = "/lab/nodes/" + place.node + "/engine";
    co_await cli::forward(loop_, http, {.host = "unix://" + lab_.socket(node)},
                          cli::engine_target(r, prefix));
    co_return Result<>{};
  }
  if (r.method == "GET" && place.rest == "terminal") co_return co_await open_terminal(http, node);
  if (r.method == "POST" && place.rest == "files") co_return co_await accept_file(http, node);
  if (r.method == "POST" && (place.rest == "power" || place.rest == "network")) {
    CO_TRY(const std::string body, co_await http.body(kLongestBody));
    CO_TRY(const Json json, parse_json(body));
    CO_TRY(const bool on, switch_in(json, "on"));
    const bool is_power = place.rest == "power";
    co_return co_await accept(http, {is_power ? (on ? "start" : "kill") : (on ? "heal" : "cut"), node.name});
  }
  co_return fail(Code::kNotFound, "page not found");
}

Task<Result<>> Serving::answer_known(HttpExchange& http) {
  const HttpRequest& r = http.request();
  if (r.method == "GET" && r.path == "/lab") co_return co_await follow(http);
  if (::geteuid() != 0)
    co_return fail(Code::kForbidden, "a lab requires root; restart the web UI with: sudo panal ui");
  (void)lab_.load();
  if (r.path.starts_with("/lab/engine/")) co_return co_await answer_cluster(http);
  constexpr std::string_view kNodes = "/lab/nodes/";
  if (r.path.starts_with(kNodes)) {
    const std::string below = r.path.substr(kNodes.size());
    const size_t slash = std::min(below.find('/'), below.size());
    co_return co_await answer_node(http,
                                   {below.substr(0, slash), below.substr(std::min(slash + 1, below.size()))});
  }
  if (r.method == "GET" && r.path == "/lab/ask") {
    CO_TRY(const uint16_t port, port_in(r.param("port")));
    co_return co_await ask(http, port);
  }
  if (r.method != "POST") co_return fail(Code::kNotFound, "page not found");
  if (r.path == "/lab/ports") co_return co_await open_port(http);
  CO_TRY(const std::string body, co_await http.body(kLongestBody));
  CO_TRY(const Json json, parse_json(body.empty() ? "{}" : body));
  if (r.path == "/lab/down") co_return co_await accept(http, {"down"});
  if (r.path == "/lab/images") co_return co_await accept_image(http, json);
  if (r.path != "/lab/up" && r.path != "/lab/nodes") co_return fail(Code::kNotFound, "page not found");
  CO_TRY(auto words, r.path == "/lab/up" ? words_of_up(json) : words_of_add(json));
  co_return co_await accept(http, std::move(words));
}

Task<void> Serving::answer(HttpExchange& http) {
  const auto done = co_await answer_known(http);
  if (done || http.started()) co_return;
  co_await http.reply(http_status(done.error().code),
                      dump(JsonObject{{"message", done.error().message}}) + "\n");
}

Task<void> Serving::end() {
  ending_ = true;
  watch_.close();
  news_.notify(loop_);
  co_await ports_.end();
  co_await scope_.join();
}

}  // namespace

std::unique_ptr<cli::Playground> lab_playground(AsioLoop& loop, const cli::PlaygroundWish& wish) {
  return std::make_unique<Serving>(loop, wish);
}

std::string lab_engine(const std::string& name, const std::string& folder) {
  Lab lab(name, folder);
  if (!lab.load()) return "";
  const auto node = lab.speaker();
  return node ? "unix://" + lab.socket(*node) : "";
}

}  // namespace panal
