// Fuzzes the parsers for container options (device rules, links, log tags and log addresses), for network
// options and for the output of ps.
#include "container/devices/devices.h"
#include "container/links.h"
#include "container/logs/log_drivers.h"
#include "container/top.h"
#include "fuzz.h"
#include "network/bridge_options.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(as_text(data, size));
  if (const auto rule = parse_device_rule(text)) MUST(is_valid_device_access(rule->access));
  if (const auto link = parse_link(text))
    MUST(!link->target.empty() && !link->alias.empty() && link->alias.find('/') == std::string::npos);
  if (const auto address = parse_syslog_address(text)) MUST(!address->target.empty());
  if (const auto bridge = parse_bridge_options({{"com.docker.network.bridge.trusted_host_interfaces", text}}))
    for (const auto& name : bridge->trusted_interfaces)
      MUST(!name.empty() && name.size() <= 15 && !name.contains('\0'));
  Container container;
  container.id = std::string(64, 'a');
  container.name = "name";
  container.image_id = "sha256:" + std::string(64, 'b');
  if (const auto tag = expand_log_tag(text, container))
    MUST(text.find("{{") != std::string::npos || *tag == text);
  container.host.log_config = {"json-file", {{"labels-regex", text}, {"max-size", text}}};
  container.config.labels = {{"a", "b"}, {text, text}};
  if (const auto plan = make_log_plan(container.host.log_config)) {
    MUST(plan->limits.max_size_bytes >= 0);
    MUST(log_attributes(container).size() <= 2);
  }
  if (const auto table = parse_ps(text, {1, 22}))
    for (const auto& row : table->rows) MUST(row.size() <= table->titles.size());
  return 0;
}
