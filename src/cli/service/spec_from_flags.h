// Applies the flags of `service create` and `service update` to a request.
#pragma once
#include "cli/command/session.h"
#include "model/service_request.h"

namespace panal::cli {

// Applies the single-valued flags, such as --replicas and --force, as well as --log-opt.
Result<> apply_scalar_flags(const Session& session, ServiceRequest& request);
// Applies the list flags, such as --env for `create`, and --env-add and --env-rm for `update`. It asks the
// daemon for the IDs of networks, secrets and configs, and whether it supports devices.
Result<> apply_list_flags(const Session& session, ServiceSpec& spec);
// Sets the number of replicas, or of a job's completions. Returns false for a global service.
bool set_replicas(ServiceRequest& request, uint64_t count);

struct ImageResolveOptions {
  const client::Client& client;
  const client::Config& config;
  bool query_registry = true;
  bool send_credentials = false;  // sends the user's registry credentials
};
// Sets the image. If the registry provides its digest and platforms, it pins them, so that every node runs
// the same image. A failed registry query only calls `warn`.
Result<> set_image(const ImageResolveOptions& options, const std::string& image, TaskSpec& task,
                   const std::function<void(const std::string&)>& warn);

}  // namespace panal::cli
