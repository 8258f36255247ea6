#include "cli/home/agent.h"

#include "cli/command/daemon_job.h"
#include "cli/home/converge.h"
#include "cli/home/operations.h"
#include "cli/home/prepare.h"
#include "compose/load/discovery.h"

namespace panal::home {

static constexpr size_t kMaxAgentRequestBytes = 2 * kMaxSentBytes;

static Result<std::string> respond_to_preparation(const compose::Context& ctx, const std::string& data_root,
                                                  std::string text) {
  TRY(auto request, decode_json<PrepareRequest>(std::exchange(text, {})));
  TRYV(compose::validate_project_name(request.project));
  if (request.credentials) ::setenv("DOCKER_AUTH_CONFIG", request.credentials->c_str(), /*overwrite=*/1);
  if (request.environment && request.environment->contains("SSH_AUTH_SOCK"))
    ::setenv("SSH_AUTH_SOCK", request.environment->at("SSH_AUTH_SOCK").c_str(), /*overwrite=*/1);
  TRY(const Preparation preparation, prepare_project(ctx, data_root, std::move(request)));
  return encode_json(preparation);
}

static Result<std::string> respond_to_order(const compose::Context& ctx, const std::string& data_root,
                                            const std::string& text) {
  TRY(const auto order, decode_json<stacks::HomeOrder>(text));
  TRYV(compose::validate_project_name(order.project));
  return encode_json(carry_out_order(ctx, ProjectStore(data_root, order.project), order));
}

static Result<std::string> respond_to_operation(const compose::Context& ctx, const std::string& data_root,
                                                const std::string& text) {
  TRY(const auto request, decode_json<OperationRequest>(text));
  TRYV(compose::validate_project_name(request.project));
  TRY(const JsonObject response, run_operation(ctx, data_root, request));
  return dump(response);
}

int run_home_agent(const std::string& bin_dir, std::span<const std::string> arguments) {
  return cli::run_daemon_job(kMaxAgentRequestBytes, [&](std::string text) -> Result<std::string> {
    if (arguments.size() != 3) return fail(Code::kInvalid, "only the daemon runs this command");
    const client::Config config = client::Config::load("");
    const client::ConnectionOptions connection{.host = "unix://" + arguments[0]};
    TRY(client::Address address, client::resolve_address(config, connection));
    const compose::Context ctx{client::Client(std::move(address), {}, ""), config, bin_dir, connection};
    if (arguments[2] == "operate") return respond_to_operation(ctx, arguments[1], text);
    return arguments[2] == "prepare" ? respond_to_preparation(ctx, arguments[1], std::move(text))
                                     : respond_to_order(ctx, arguments[1], text);
  });
}

}  // namespace panal::home
