// Whether the managers serve the web UI, as the stored object "web-ui". They all present the same
// certificate, so that one fingerprint identifies them, also after a restart.
#pragma once
#include "model/container_json.h"

namespace panal::login {

constexpr uint16_t kDefaultWebPort = 7263;

struct WebSettings {
  static constexpr const char* kObjectId = "web-ui";
  bool is_enabled = false;
  uint16_t port = kDefaultWebPort;
  std::string host = {};                   // gets a trusted certificate
  std::string certificate = {}, key = {};  // PEM; self-signed, for all other names
  WallTime expires = {};
};
template <class A>
void fields(A& a, WebSettings& settings) {
  a("Enabled", settings.is_enabled);
  a("Port", settings.port);
  a.opt("Host", settings.host);
  a("Certificate", settings.certificate);
  a("Key", settings.key);
  optional_time_field(a, "Expires", settings.expires);
}

}  // namespace panal::login
