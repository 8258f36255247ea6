#include "cli/home/agent.h"

#include <fcntl.h>

#include "cli/command/daemon_job.h"
#include "cli/compose/operations/containers.h"
#include "cli/format/values.h"
#include "cli/home/client_engine.h"
#include "cli/home/local_mover.h"
#include "cli/home/operations.h"
#include "cli/service/failure_report.h"
#include "compose/load/discovery.h"
#include "project/home/backup.h"
#include "project/home/order.h"
#include "project/home/prepare.h"
#include "project/machine/local_disk.h"
#include "project/state/data_sets.h"

namespace panal::home {

namespace {

constexpr size_t kMaxAgentRequestBytes = 2 * project::kMaxSentBytes;

template <class Request>
Result<Request> read_request() {
  TRY(const std::string text, read_all(STDIN_FILENO, kMaxAgentRequestBytes));
  TRY(Request request, decode_json<Request>(text));
  TRYV(compose::validate_project_name(request.project));
  return request;
}

Result<std::string> respond_to_preparation(const project::Machine& machine) {
  TRY(auto request, read_request<project::PrepareRequest>());
  if (request.credentials) ::setenv("DOCKER_AUTH_CONFIG", request.credentials->c_str(), /*overwrite=*/1);
  if (const auto& shell = request.source.environment; shell && shell->contains("SSH_AUTH_SOCK"))
    ::setenv("SSH_AUTH_SOCK", shell->at("SSH_AUTH_SOCK").c_str(), /*overwrite=*/1);
  TRY(const project::Preparation preparation, project::prepare_project(machine, std::move(request)));
  return encode_json(preparation);
}

// The input is a line with the project's name, and then a line "DIGEST SIZE" and the bytes of each file.
Result<std::string> receive_contents(const project::Machine& machine) {
  std::array<char, 64 << 10> buffer;
  const auto read_line = [&buffer] {
    return std::fgets(buffer.data(), 300, stdin) ? std::string(trim(buffer.data())) : "";
  };
  TRY(const std::string name, compose::validate_project_name(read_line()));
  const project::Store store(machine, name);
  TRY(const Fd pin, store.pin_content());
  size_t total = 0;
  for (std::string line = read_line(); !line.empty(); line = read_line()) {
    const std::vector<std::string> words = split(line, ' ');
    size_t left = static_cast<size_t>(parse_int(words.back()).value_or(-1));
    total += left;
    if (left > project::kMaxFileBytes || total > project::kMaxSentBytes)
      return fail(Code::kTooLarge, "the files exceed the limit");
    TRYV(store.add_content(words.front(), [&](const project::ByteSink& sink) -> Result<> {
      for (size_t size = 0; (size = std::fread(buffer.data(), 1, std::min(left, buffer.size()), stdin)) > 0;
           left -= size)
        TRYV(sink({buffer.data(), size}));
      return {};
    }));
  }
  return "{}";
}

// Without a service that the leader has named, it takes the first container that shows a failure.
std::string read_failure_output(const compose::Context& ctx, const stacks::HomeOrder& order) {
  for (const compose::ProjectContainer& container : compose::list_project_containers(ctx, order.project)
                                                        .value_or(std::vector<compose::ProjectContainer>())) {
    const auto details = ctx.client.containers().inspect(container.id);
    if (!details || container.is_one_off) continue;
    const bool shows_failure = details->exit_code != 0 || details->health == "unhealthy";
    const bool is_set_aside =
        !order.release.find(container.service) && std::ranges::count(order.obsolete, container.service) == 0;
    if (order.failed_service.empty() ? !shows_failure || is_set_aside
                                     : container.service != order.failed_service)
      continue;
    std::vector<std::string> lines =
        cli::read_last_lines(details->has_tty, [&](const auto& options, const client::BodySink& sink) {
          return ctx.client.containers().logs(container.id, options, sink);
        });
    if (details->health == "unhealthy" && !trim(details->health_output).empty())
      lines.push_back("The last health check: " + to_utf8(trim(details->health_output).substr(0, 500)));
    return join(lines, "\n") + (lines.empty() ? "" : "\n");
  }
  return {};
}

// The daemon takes each line of an order's output for a report, so those of Compose and of hooks are dropped.
Result<Fd> reserve_output() {
  Fd output(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0));
  const Fd null(::open("/dev/null", O_WRONLY | O_CLOEXEC));
  if (!output || ::dup2(null.get(), STDOUT_FILENO) < 0 || ::dup2(null.get(), STDERR_FILENO) < 0)
    return fail(sys_error(errno, "redirect the output"));
  return output;
}

// One write keeps the line whole. The order continues if nobody reads it.
void print_report(int fd, const std::string& text) {
  std::string line = to_utf8(text);
  std::ranges::replace(line, '\n', ' ');
  (void)write_all(fd, line + "\n");
}

Result<std::string> respond_to_order(const compose::Context& ctx, project::Machine machine) {
  TRY(const auto order, read_request<project::Order>());
  TRY(const Fd reports, reserve_output());
  machine.report = std::bind_front(print_report, reports.get());
  stacks::HomeResult result;
  if (order.action == HomeAction::kRestore) result.output = read_failure_output(ctx, order);
  if (const Result<> done = project::carry_out_order(machine, order, result.data); !done)
    result.error = to_utf8(done.error().message);
  return encode_json(result);
}

Result<std::string> respond_to_backup(const project::Machine& machine, const std::string& mode) {
  TRY(const auto request, read_request<HomeBackupRequest>());
  HomeBackupResponse response;
  if (mode == "restore") {
    TRY(response, project::restore_directory(machine, request));
  } else if (mode == "complete") {
    TRY(response, project::complete_containers(machine, request));
  } else {
    TRYV(project::copy_directory(machine, request));
  }
  return encode_json(response);
}

}  // namespace

int run_home_agent(const std::string& bin_dir, std::span<const std::string> arguments) {
  return cli::run_daemon_job([&]() -> Result<std::string> {
    if (arguments.size() != 3) return fail(Code::kInvalid, "only the daemon runs this command");
    const client::Config config = client::Config::load("");
    const client::ConnectionOptions connection{.host = "unix://" + arguments[0]};
    TRY(client::Address address, client::resolve_address(config, connection));
    const compose::Context ctx{client::Client(std::move(address), {}, ""), config, bin_dir, connection};
    const std::unique_ptr<project::Engine> engine = make_client_engine(ctx);
    const std::unique_ptr<project::DataMover> mover = make_local_mover(bin_dir, arguments[1]);
    const project::Machine machine{project::local_disk(), *engine,      *mover,
                                   cli::wall_time_now,    arguments[1], project::read_host_name()};
    if (arguments[2] == "prepare") return respond_to_preparation(machine);
    if (arguments[2] == "upload") return receive_contents(machine);
    if (arguments[2] == "converge") return respond_to_order(ctx, machine);
    if (arguments[2] == "expire") {
      TRYV(project::expire_checkpoints(machine));
      return "{}";
    }
    if (arguments[2] == "copy" || arguments[2] == "restore" || arguments[2] == "complete")
      return respond_to_backup(machine, arguments[2]);
    TRY(const auto request, read_request<project::OperationRequest>());
    TRY(const JsonObject response, run_operation(ctx, machine, request));
    return dump(response);
  });
}

}  // namespace panal::home
