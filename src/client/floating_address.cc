#include "client/floating_address.h"

#include "base/json.h"

namespace panal::client {

static constexpr const char* kFloatingAddressPath = "/panal/floating-address";

Result<AddressReport> fetch_floating_address(const Client& client) {
  TRY(const Json response, client.get(kFloatingAddressPath));
  return from_json<AddressReport>(response);
}

Result<> set_floating_address(const Client& client, const std::string& address) {
  TRYV(client.post(kFloatingAddressPath, to_json(AddressRequest{address})));
  return {};
}

Result<> remove_floating_address(const Client& client) { return client.remove(kFloatingAddressPath); }

}  // namespace panal::client
