#include "cli/home/agent.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>

#include <thread>

#include "cli/command/session.h"
#include "cli/home/converge.h"
#include "cli/home/prepare.h"
#include "compose/load/discovery.h"

namespace panal::home {

static constexpr int kResponseFd = 3;
static constexpr size_t kMaxAgentRequestBytes = 2 * kMaxSentBytes;

static Result<std::string> respond_to_preparation(const compose::Context& ctx, const std::string& data_root,
                                                  std::string text) {
  TRY(const auto request, decode_json<PrepareRequest>(std::exchange(text, {})));
  TRYV(compose::validate_project_name(request.project));
  if (request.credentials) ::setenv("DOCKER_AUTH_CONFIG", request.credentials->c_str(), /*overwrite=*/1);
  if (request.environment && request.environment->contains("SSH_AUTH_SOCK"))
    ::setenv("SSH_AUTH_SOCK", request.environment->at("SSH_AUTH_SOCK").c_str(), /*overwrite=*/1);
  TRY(const Preparation preparation, prepare_project(ctx, data_root, request));
  return encode_json(preparation);
}

static Result<std::string> respond_to_order(const compose::Context& ctx, const std::string& data_root,
                                            const std::string& text) {
  TRY(const auto order, decode_json<stacks::HomeOrder>(text));
  TRYV(compose::validate_project_name(order.project));
  return encode_json(carry_out_order(ctx, ProjectStore(data_root, order.project), order));
}

static Result<std::string> respond(const std::string& bin_dir, std::span<const std::string> arguments) {
  if (arguments.size() != 3) return fail(Code::kInvalid, "only the daemon runs this command");
  const client::Config config = client::Config::load("");
  const client::ConnectionOptions connection{.host = "unix://" + arguments[0]};
  TRY(client::Address address, client::resolve_address(config, connection));
  const compose::Context ctx{client::Client(std::move(address), {}, ""), config, bin_dir, connection};
  TRY(std::string text, read_all(STDIN_FILENO, kMaxAgentRequestBytes));
  return arguments[2] == "prepare" ? respond_to_preparation(ctx, arguments[1], std::move(text))
                                   : respond_to_order(ctx, arguments[1], text);
}

// The next daemon gets the order again, so this process and its builds must not outlive the one that reads
// the response.
static void end_with_daemon() {
  pollfd response{.fd = kResponseFd, .events = 0, .revents = 0};
  if (::poll(&response, 1, -1) == 1 && (response.revents & POLLERR) != 0) ::kill(0, SIGKILL);
}

int run_home_agent(const std::string& bin_dir, std::span<const std::string> arguments) {
  if (::getpgrp() == ::getpid() && arguments.size() == 3) std::thread(end_with_daemon).detach();
  ::fcntl(kResponseFd, F_SETFD, FD_CLOEXEC);
  ::umask(022);
  ::setenv("HOME", "/root", /*overwrite=*/0);
  const Result<std::string> response = respond(bin_dir, arguments);
  std::fflush(nullptr);
  const std::string text =
      response ? *response : dump(JsonObject{{"Error", to_utf8(response.error().message)}});
  if (write_all(kResponseFd, text)) return 0;
  cli::print_error(response ? "the daemon has gone" : response.error().message);
  return 1;
}

}  // namespace panal::home
