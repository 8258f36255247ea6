#include "client/floating_address.h"

#include "base/json.h"

namespace panal::client {

static constexpr const char* kFloatingAddressPath = "/panal/floating-address";

Result<AddressReport> fetch_floating_address(const Client& client) {
  const auto response = client.get(kFloatingAddressPath);
  if (!response && response.error().code == Code::kNotFound)
    return fail(Code::kNotFound, "a floating address needs a daemon with Panal 0.15.0 or later");
  if (!response) return fail(response.error());
  return from_json<AddressReport>(*response);
}

Result<> set_floating_address(const Client& client, const std::string& address) {
  TRYV(client.post(kFloatingAddressPath, to_json(AddressRequest{address})));
  return {};
}

Result<> remove_floating_address(const Client& client) { return client.remove(kFloatingAddressPath); }

}  // namespace panal::client
