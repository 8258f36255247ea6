#include "client/service_devices.h"

#include "client/system.h"
#include "model/task_devices_json.h"

namespace panal::client {

// Panal 0.7.0 introduced both this API version and devices in services.
static constexpr int64_t kFirstApiMinorVersion = 55;

Result<> check_service_devices_supported(const Client& client) {
  TRY(const Json version, client.system().version());
  const std::string api_version = string_at(version, {"ApiVersion"});
  if (string_at(version, {"Platform", "Name"}) == "Panal" &&
      parse_int(api_version.substr(api_version.find('.') + 1)) >= kFirstApiMinorVersion)
    return {};
  return fail(Code::kUnsupported,
              "devices and privileged mode in services require a manager that runs Panal 0.7.0 or later");
}

Result<std::vector<DeviceOffer>> list_device_offers(const Client& client) {
  TRY(const Json nodes, client.get("/nodes"));
  std::vector<DeviceOffer> offers;
  for (const Json& node : array_at(nodes, {})) {
    TRY(DeviceOffer offer, from_json<DeviceOffer>(object_at(node, {"Description", "DeviceOffer"})));
    offers.push_back(std::move(offer));
  }
  return offers;
}

}  // namespace panal::client
