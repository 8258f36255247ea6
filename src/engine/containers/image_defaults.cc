#include "engine/containers/image_defaults.h"

#include "container/api_label.h"
#include "swarm/http_ingress/route.h"

#include <algorithm>
#include <utility>

namespace panal {

// Compose omits the protocol of a port and the image includes it, so the keys are normalized before merging.
static void merge_ports(ContainerConfig& config, const ContainerConfig& base) {
  for (const auto& [port, unused] : std::exchange(config.exposed_ports, base.exposed_ports))
    config.exposed_ports.try_emplace(port.contains('/') ? port : port + "/tcp");
}

// Takes each setting that the user has left empty or zero from the image's health check.
static HealthConfig with_image_defaults(HealthConfig check, const HealthConfig& image) {
  if (check.test.empty()) check.test = image.test;
  if (check.interval == 0) check.interval = image.interval;
  if (check.timeout == 0) check.timeout = image.timeout;
  if (check.retries == 0) check.retries = image.retries;
  if (check.start_period == 0) check.start_period = image.start_period;
  if (check.start_interval == 0) check.start_interval = image.start_interval;
  return check;
}

// An image must not be able to publish itself through the HTTP ingress, or to read the API.
static bool is_reserved_label(const std::string& key, const std::string& value) {
  return resembles_api_label(key, value) || key == kHttpIngressLabel ||
         key.starts_with(kHttpIngressLabel + std::string("."));
}

void remove_reserved_labels_of(const Image& image, ContainerConfig& config) {
  for (const auto& [key, value] : image.config.labels)
    if (const auto own = config.labels.find(key);
        is_reserved_label(key, value) && own != config.labels.end() && own->second == value)
      config.labels.erase(own);
}

Result<> merge_image_config(ContainerConfig& config, const Image& image) {
  const ContainerConfig& base = image.config;
  if (config.user.empty()) config.user = base.user;
  if (config.working_dir.empty()) config.working_dir = base.working_dir;
  if (config.stop_signal.empty()) config.stop_signal = base.stop_signal;
  if (!config.stop_timeout) config.stop_timeout = base.stop_timeout;
  const auto name_of = [](const std::string& e) { return std::string_view(e).substr(0, e.find('=')); };
  const size_t user_values = config.env.size();
  for (const auto& e : base.env)  // a name without a value counts, too: it unsets the variable
    if (std::none_of(config.env.begin(), config.env.begin() + static_cast<ptrdiff_t>(user_values),
                     [&](const std::string& user_entry) { return name_of(user_entry) == name_of(e); }))
      config.env.push_back(e);
  for (const auto& [key, value] : base.labels)
    if (!is_reserved_label(key, value)) config.labels.try_emplace(key, value);
  for (const auto& [path, unused] : base.volumes) config.volumes.try_emplace(path);
  merge_ports(config, base);
  // A user's entrypoint also drops the image's command. Both [""] and [] reset the image's entrypoint, but
  // only [] keeps the image's command.
  if (!config.entrypoint || config.entrypoint->empty()) {
    if (!config.cmd || config.cmd->empty()) config.cmd = base.cmd;
    if (!config.entrypoint) config.entrypoint = base.entrypoint;
  } else if (config.entrypoint->size() == 1 && (*config.entrypoint)[0].empty()) {
    config.entrypoint = std::nullopt;
  }
  if (base.healthcheck)
    config.healthcheck = with_image_defaults(config.healthcheck.value_or(HealthConfig{}), *base.healthcheck);
  if ((!config.cmd || config.cmd->empty()) && (!config.entrypoint || config.entrypoint->empty()))
    return fail(Code::kInvalid, "no command specified");
  return {};
}

}  // namespace panal
