#include "daemon/config/reload.h"

#include "base/json.h"

namespace panal {

void apply_reloadable_options(DaemonOptions& current, const DaemonOptions& reloaded) {
  current.debug = reloaded.debug;
  current.log_level = reloaded.log_level;
  current.labels = reloaded.labels;
  current.service_devices = reloaded.service_devices;
  current.service_shared_devices = reloaded.service_shared_devices;
  current.service_device_cgroup_rules = reloaded.service_device_cgroup_rules;
  current.service_privileged = reloaded.service_privileged;
  current.live_restore = reloaded.live_restore;
  current.runtimes = reloaded.runtimes;
  current.runtime_programs = reloaded.runtime_programs;
  current.default_runtime = reloaded.default_runtime;
  current.registry_mirrors = reloaded.registry_mirrors;
  current.insecure_registries = reloaded.insecure_registries;
  current.max_concurrent_downloads = reloaded.max_concurrent_downloads;
  current.max_concurrent_uploads = reloaded.max_concurrent_uploads;
  current.max_download_attempts = reloaded.max_download_attempts;
  current.shutdown_timeout_seconds = reloaded.shutdown_timeout_seconds;
  current.disk_watermark_percent = reloaded.disk_watermark_percent;
  current.volume_rate = reloaded.volume_rate;
}

// Formats the runtimes for the reload event, as NAME:PATH pairs. The built-in runtime comes first.
static std::string format_runtimes(const NamedRuntimes& runtimes) {
  std::string out = "crun:crun";
  for (const auto& [name, program] : runtimes) out += " " + name + ":" + program.path;
  return out;
}

std::map<std::string, std::string> reload_attributes(const DaemonOptions& options) {
  const auto text = [](bool value) { return value ? "true" : "false"; };
  return {{"debug", text(options.debug)},
          {"labels", encode_json(options.labels)},
          {"live-restore", text(options.live_restore)},
          {"registry-mirrors", encode_json(options.registry_mirrors)},
          {"insecure-registries", encode_json(options.insecure_registries)},
          {"max-concurrent-downloads", std::to_string(options.max_concurrent_downloads)},
          {"max-concurrent-uploads", std::to_string(options.max_concurrent_uploads)},
          {"max-download-attempts", std::to_string(options.max_download_attempts)},
          {"shutdown-timeout", std::to_string(options.shutdown_timeout_seconds)},
          {"runtimes", format_runtimes(options.runtime_programs)},
          {"default-runtime", options.default_runtime}};
}

}  // namespace panal
