// Implements `panal doctor`, which prints the problems of the host and the swarm, each with its fix.
#include "cli/system/doctor.h"

#include <poll.h>

#include <cstdio>

#include "base/fd.h"
#include "base/host_tools.h"
#include "cli/command/session.h"
#include "cli/command/tables.h"
#include "cli/format/problems.h"
#include "cli/format/values.h"
#include "cli/system/problem_output.h"
#include "client/process.h"
#include "client/system.h"
#include "io/request_head.h"
#include "model/doctor_report.h"

namespace panal::cli {
namespace {

constexpr int kPingTimeoutMs = 10'000;
constexpr size_t kMaxProblemOutputs = 5;  // Each can take a few seconds.
constexpr std::string_view kDefaultSocket = "/var/run/panal.sock";

bool is_local(const Session& session) { return session.client.address().host.starts_with("unix://"); }

// Returns the shell command that undoes whatever selects another daemon: a flag, a variable or a context. If
// nothing does, the command starts the default daemon, or is empty on a host without a service manager.
std::string command_to_select_default(const Session& session) {
  if (!session.connection.host.empty() || !session.connection.context.empty()) return "panal doctor";
  if (!client::get_env("DOCKER_HOST").empty()) return "unset DOCKER_HOST";
  if (!client::get_env("DOCKER_CONTEXT").empty()) return "unset DOCKER_CONTEXT";
  if (client::current_context(session.config, session.connection) != "default")
    return "panal context use default";
  return choose_host_tools(exists).start_daemon;
}

// Describes why the client could not reach the daemon, with the fix for the most likely cause.
Problem connection_problem(const Session& session, const Error& error) {
  const std::string& host = session.client.address().host;
  if (error.code == Code::kForbidden)
    return {ProblemKind::kPermission,
            "This user may not use the daemon's socket " + host + ".",
            "Use sudo, or join the docker group and log in again. Its members have root access.",
            {choose_host_tools(exists).join_docker_group}};
  if (!is_local(session))
    return {ProblemKind::kDaemon,
            "The request to the daemon at " + host + " failed: " + error.message,
            "Check the address and the network, and run this on that host.",
            {"panal doctor"}};
  // The suffix matches the default socket under both /run and /var/run.
  if (!host.ends_with("/run/panal.sock") && exists(std::string(kDefaultSocket)))
    return {ProblemKind::kDaemon,
            "The daemon at " + host + " is not running, but there is a socket at " +
                std::string(kDefaultSocket) + ".",
            "Select the local daemon.",
            {command_to_select_default(session)}};
  const HostTools tools = choose_host_tools(exists);
  return {
      ProblemKind::kDaemon,
      "The daemon at " + host + (error.code == Code::kTimeout ? " does not respond." : " is not running."),
      "Fix the other problems, and start it. If it fails again, its log gives the cause.",
      {tools.restart_daemon, tools.show_daemon_log}};
}

// Describes a daemon that responds but has no /panal/doctor route.
Problem foreign_daemon_problem(Session& session) {
  const std::string& host = session.client.address().host;
  return {ProblemKind::kDaemon,
          "The daemon at " + host + " is not Panal.",
          "Start Panal's daemon and select it.",
          {command_to_select_default(session)}};
}

// Runs `panald --diagnose` to check the host while no daemon runs. panald knows the settings and the checks.
Result<DoctorReport> diagnose_without_daemon(const Session& session) {
  client::ProcessOptions program{.argv = {session.bin_dir + "/panald", "--diagnose"},
                                 .stderr_fd = client::kNullStream};
  if (session.args.has("config-file"))
    program.argv.insert(program.argv.end(), {"--config-file", session.args.get("config-file")});
  TRY(const client::ProcessOutput run, client::capture_output(program));
  return decode_json<DoctorReport>(run.output);
}

// Returns the daemon's report. If the daemon is unreachable or has no checks, the client builds a report that
// says so.
Result<DoctorReport> diagnose(Session& session, const Result<>& reachable) {
  const auto response =
      reachable ? session.client.get("/panal/doctor") : Result<Json>(fail(reachable.error()));
  if (response) return from_json<DoctorReport>(*response);
  if (reachable && response.error().code == Code::kNotFound)
    return DoctorReport{{foreign_daemon_problem(session)}};
  // A daemon that responds to the ping is running, so its error is not a finding about the connection.
  if (reachable && is_local(session)) return fail(response.error());

  DoctorReport report;
  // The host's checks can explain only why a local daemon is down, not a remote one or a denied socket.
  if (is_local(session) && response.error().code != Code::kForbidden) {
    auto host = diagnose_without_daemon(session);
    if (host)
      report = std::move(*host);
    else
      report.notes.push_back("The host was not checked: " + host.error().message + ".");
  }
  report.problems.insert(report.problems.begin(), connection_problem(session, response.error()));
  return report;
}

// Fills in what a daemon would have, for the problems that the client has found.
void complete_problems(DoctorReport& report) {
  for (Problem& problem : report.problems) {
    if (problem.since != WallTime{}) continue;
    std::erase(problem.commands, "");  // The host lacks that tool.
    problem.since = std::chrono::floor<std::chrono::seconds>(wall_time_now());
    problem.object = problem.object.empty() ? "host" : "host/" + problem.object;
  }
}

void print_problem(const Problem& problem, const std::string& tag,
                   const std::vector<std::string>& output = {}) {
  const std::string node = problem.node.empty() ? "" : problem.node + ": ";
  std::puts(problem_line("[" + tag + "] " + node + problem.message).c_str());
  for (const std::string& line : output) std::puts(("  " + line).c_str());
  std::puts(problem.fix.empty() ? "" : (format_fix(problem) + "\n").c_str());
}

void print_report(const Session& session, const DoctorReport& report) {
  size_t outputs = 0;
  for (const Problem& problem : report.problems) {
    std::vector<std::string> output;
    if (outputs < kMaxProblemOutputs) output = read_problem_output(session.client, problem);
    outputs += !output.empty();
    print_problem(problem, problem.kind.check(), output);
  }
  for (const Problem& hint : report.hints) print_problem(hint, "hint");
  std::fflush(stdout);
  for (const auto& note : report.notes) std::fprintf(stderr, "%s\n", problem_line(note).c_str());
  const size_t count = report.problems.size();
  if (count == 0)
    std::fputs("No problems found.\n", stderr);
  else
    std::fprintf(stderr, "Found %zu %s.\n", count, count == 1 ? "problem" : "problems");
}

Result<int> run_doctor(Session& session) {
  const std::string format = session.args.get("format");
  if (format != "text" && format != "json")
    return fail(Code::kInvalid, "invalid format \"" + format + "\": use text or json");
  TRY(const DoctorReport report, fetch_doctor_report(session, ping_local_daemon(session)));
  if (format == "json")
    std::puts(encode_json(report).c_str());
  else
    print_report(session, report);
  return report.problems.empty() ? 0 : 1;
}

constexpr Flag kDoctorFlags[] = {
    {"config-file", 0, FlagType::kString,
     "Daemon configuration file to check if the daemon is not running, instead of /etc/panal/daemon.json"},
    {"format", 0, FlagType::kString, "Output format: text or json", "text"},
};

}  // namespace

// With socket activation, a connection succeeds even if the daemon fails to start, and an ordinary request
// would hang.
Result<> ping_local_daemon(const Session& session) {
  if (!is_local(session)) return {};
  TRY(const Fd fd, session.client.connect());
  TRYV(write_all(fd.get(),
                 RequestHead("GET", "/_ping").add("Host", "docker").add("Connection", "close").text()));
  pollfd response{fd.get(), POLLIN, 0};
  if (::poll(&response, 1, kPingTimeoutMs) == 0) return fail(Code::kTimeout, "no response");
  return {};
}

Result<DoctorReport> fetch_doctor_report(Session& session, const Result<>& reachable) {
  TRY(DoctorReport report, diagnose(session, reachable));
  complete_problems(report);
  return report;
}

CommandTable doctor_commands() {
  static const Command kCommands[] = {
      {"doctor",
       "",
       "",
       "Check the host and the swarm for problems, and print their fixes",
       {kDoctorFlags},
       run_doctor},
  };
  return kCommands;
}

}  // namespace panal::cli
