#include "migration/expectations.h"

#include <arpa/inet.h>
#include <sys/socket.h>

#include <span>

#include "base/text.h"
#include "client/containers.h"
#include "migration/swarm_slots.h"

namespace panal::migration {

static constexpr size_t kMaxProbedPorts = 8;  // of each container

// The kernel's table can be polled without disturbing the server.
static std::set<int64_t> published_listening_ports(const Json& container) {
  std::set<int64_t> ports;
  const std::string directory = "/proc/" + string_at(container, {"State", "Pid"}) + "/net/";
  for (const char* table : {"tcp", "tcp6"})
    for (const std::string& line : split(read_file(directory + table, 256 << 20).value_or(""), '\n')) {
      std::vector<std::string> columns = split(line, ' ');
      std::erase(columns, "");
      if (columns.size() < 4 || columns[3] != "0A") continue;
      const int64_t port = std::strtol(columns[1].c_str() + columns[1].find(':') + 1, nullptr, 16);
      if (!array_at(container, {"NetworkSettings", "Ports", std::to_string(port) + "/tcp"}).empty())
        ports.insert(port);
    }
  return ports;
}

static bool accepts_connection(const std::string& ipv4_address, int64_t port) {
  sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(static_cast<uint16_t>(port))};
  const timeval timeout{.tv_sec = 1};
  const Fd socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  return socket && ::inet_pton(AF_INET, ipv4_address.c_str(), &address.sin_addr) == 1 &&
         ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) == 0 &&
         ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
}

static bool answers_on_host(const Json& container, int64_t port) {
  return std::ranges::any_of(array_at(container, {"NetworkSettings", "Ports", std::to_string(port) + "/tcp"}),
                             [](const Json& binding) {
                               const std::string address = string_at(binding, {"HostIp"});
                               return accepts_connection(
                                   address == "0.0.0.0" ? "127.0.0.1" : address,
                                   parse_int(string_at(binding, {"HostPort"})).value_or(0));
                             });
}

// Docker's proxy also accepts a connection that the container then refuses. The host has no route to an
// overlay network, whose endpoints have no gateway.
static bool answers_directly(const Json& container, int64_t port) {
  return std::ranges::all_of(object_at(container, {"NetworkSettings", "Networks"}),
                             [port](const auto& network) {
                               return !string_at(network.value(), {"Gateway"}).empty() &&
                                      accepts_connection(string_at(network.value(), {"IPAddress"}), port);
                             });
}

static Duration uptime_of(const Json& container) {
  const WallTime started = parse_rfc3339(string_at(container, {"State", "StartedAt"})).value_or(WallTime{});
  return std::chrono::system_clock::now() - started;
}

static std::optional<Expectation> expect_of(const Json& container) {
  const std::string health = string_at(container, {"State", "Health", "Status"});
  const bool is_crash_looping = int_at(container, {"RestartCount"}) > 0 && uptime_of(container) < kSettleTime;
  if (string_at(container, {"State", "Status"}) != "running" || health == "unhealthy" || is_crash_looping)
    return std::nullopt;
  const std::set<int64_t> ports = published_listening_ports(container);
  Expectation expected{
      id_of(container), display_name(container), health == "healthy", {ports.begin(), ports.end()}};
  for (const int64_t port : std::span(expected.ports).first(std::min(kMaxProbedPorts, ports.size())))
    if (answers_directly(container, port) && answers_on_host(container, port))
      expected.answering_ports.push_back(port);
  return expected;
}

std::vector<Expectation> find_working_containers(const JsonArray& containers) {
  std::vector<Expectation> expectations;
  for (const Json& container : containers)
    if (auto expected = expect_of(container)) expectations.push_back(std::move(*expected));
  return expectations;
}

std::set<std::string> find_working_services(const SwarmInventory& swarm) {
  std::set<std::string> names;
  for (const Json& service : swarm.services)
    if (!is_job(service) && !running_tasks(service, swarm.tasks).empty()) names.insert(display_name(service));
  return names;
}

static std::string last_log_line(const client::Client& engine, const std::string& id) {
  std::string text;
  // The line only helps to explain another error.
  (void)engine.containers().logs(id, {.timestamps = true, .tail = "1"}, [&text](std::string_view data) {
    text += data;
    return true;
  });
  const size_t start = text.find("Z ");
  return start == std::string::npos ? ""
                                    : "; its log ends with: " + to_utf8(trim(text.substr(start + 2, 300)));
}

enum class Fulfillment { kRuns, kCompleted };

// Removes the ports that have answered from `expected`, so that each gets only one connection.
static Result<Fulfillment> check_expectation(const client::Client& engine, Expectation& expected) {
  const std::string subject = "container " + expected.name;
  const auto inspected = engine.containers().inspect_raw(expected.id);
  if (!inspected && inspected.error().code == Code::kNotFound)
    return fail(Code::kNotFound, kPermanentFailure, subject + " no longer exists");
  TRY(const Json container, about("container", expected.name, inspected));
  if (const std::string error = string_at(container, {"State", "Error"});
      !error.empty() && !is_active(container))
    return fail(Code::kUnavailable, kPermanentFailure, subject + " does not start: " + error);
  // A job differs from a server only in that it has shown no sign of serving.
  if (has_completed(container) && !expected.is_healthy && expected.ports.empty())
    return Fulfillment::kCompleted;
  if (string_at(container, {"State", "Status"}) != "running") {
    Error error{Code::kUnavailable, subject + " has exited with code " +
                                        string_at(container, {"State", "ExitCode"}) +
                                        last_log_line(engine, expected.id)};
    return fail(is_active(container) ? error : with_reason(kPermanentFailure, error));
  }
  if (expected.is_healthy && string_at(container, {"State", "Health", "Status"}) != "healthy") {
    const JsonArray& checks = array_at(container, {"State", "Health", "Log"});
    const std::string output(checks.empty() ? "" : trim(string_at(checks.back(), {"Output"})));
    return fail(Code::kUnavailable,
                subject + " is not healthy" + (output.empty() ? "" : ": " + output.substr(0, 300)));
  }
  const std::set<int64_t> ports =
      expected.ports.empty() ? std::set<int64_t>{} : published_listening_ports(container);
  for (const int64_t port : expected.ports)
    if (!ports.contains(port))
      return fail(Code::kUnavailable, subject + " does not listen on port " + std::to_string(port));
  std::erase_if(expected.answering_ports,
                [&container](int64_t port) { return answers_on_host(container, port); });
  if (!expected.answering_ports.empty())
    return fail(Code::kUnavailable, subject + " cannot be reached through its published port " +
                                        std::to_string(expected.answering_ports[0]));
  if (uptime_of(container) < kSettleTime) return fail(Code::kUnavailable, subject + " keeps restarting");
  return Fulfillment::kRuns;
}

// The others may merely be starting when one fails permanently, so they are then not reported.
std::vector<std::string> await_containers(const Host& host, const client::Client& engine,
                                          std::vector<Expectation> expectations, Duration timeout) {
  std::vector<std::string> failed, pending;
  std::set<std::string> completed;
  const auto ended = retry_until(std::max(timeout, 2 * kSettleTime), [&]() -> Result<> {
    pending.clear();
    for (Expectation& expected : expectations) {
      const auto checked = check_expectation(engine, expected);
      if (!checked)
        (checked.error().is(kPermanentFailure) ? failed : pending).push_back(checked.error().message);
      else if (*checked == Fulfillment::kCompleted && completed.insert(expected.id).second)
        host.report(
            "WARNING: container " + expected.name +
            " has run again and exited with code 0, as a job does. If it should keep running, see its log.");
    }
    return pending.empty() || !failed.empty() ? Result<>{} : fail(Code::kUnavailable, "");
  });
  return ended ? failed : pending;
}

std::vector<std::string> await_services(const client::Client& engine, const std::set<std::string>& names,
                                        Duration timeout) {
  if (names.empty()) return {};
  const auto is_settled = [](const Json& task) {
    const WallTime since = parse_rfc3339(string_at(task, {"Status", "Timestamp"})).value_or(WallTime{});
    return std::chrono::abs(std::chrono::system_clock::now() - since) >= kSettleTime;
  };
  const auto awaited = retry_until(std::max(timeout, 2 * kSettleTime), [&]() -> Result<> {
    TRY(const JsonArray services, read_list(engine, "/services?status=1"));
    TRY(const JsonArray tasks, read_list(engine, "/tasks"));
    std::vector<std::string> down;
    for (const Json& service : services)
      if (names.contains(display_name(service)) && int_at(service, {"ServiceStatus", "DesiredTasks"}) > 0 &&
          std::ranges::none_of(running_tasks(service, tasks),
                               [&](const std::string& id) { return is_settled(*find_by_id(tasks, id)); }))
        down.push_back(display_name(service));
    return down.empty()
               ? Result<>{}
               : fail(Code::kUnavailable, "these services keep no task running: " + join(down, ", "));
  });
  return awaited ? std::vector<std::string>{} : std::vector{awaited.error().message};
}

}  // namespace panal::migration
