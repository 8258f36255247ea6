// Speaks Docker's VolumeDriver protocol to one plugin. Every call has a timeout and looks up the socket, so
// the plugin may restart or move. The first call after each failure to connect activates the plugin.
#pragma once
#include <map>

#include "base/json.h"
#include "io/host_files.h"
#include "io/plugin_socket.h"

namespace panal {

// The plugin has responded with an error, so the request has had no effect.
inline constexpr ErrorReason kPluginRefused{"the plugin refused the request"};
// The plugin is not installed, is not running or has failed the handshake, so it has not received the
// request.
inline constexpr ErrorReason kPluginMissing{"the plugin is missing"};

// A volume as its plugin describes it. Only the name is always set.
struct PluginVolume {
  std::string name, mountpoint;
  WallTime created;
  JsonObject status;
};

class PluginClient {
 public:
  PluginClient(std::string name, HostFiles& files, CallPlugin call_plugin)
      : name_(std::move(name)), files_(files), call_plugin_(std::move(call_plugin)) {}

  // Succeeds if the plugin is a volume driver. It sends nothing if that is known already.
  Task<Result<>> activate();
  // Like activate(), but also notices a plugin that has died and left its socket behind.
  Task<Result<>> probe();
  bool is_active() const { return state_ == State::kVolumeDriver; }
  // Returns "global" if the plugin's volumes are the same on all nodes, and otherwise "local".
  const std::string& scope() const { return scope_; }

  Task<Result<>> create(std::string volume, std::map<std::string, std::string> options);
  Task<Result<>> remove(std::string volume);
  // Returns the absolute path of the data. The plugin keeps it mounted until each `mount_id` is unmounted.
  Task<Result<std::string>> mount(std::string volume, std::string mount_id);
  Task<Result<>> unmount(std::string volume, std::string mount_id);
  // Returns the plugin's description of a volume, and also asks for the path if the description lacks it.
  Task<Result<PluginVolume>> get(std::string volume);
  Task<Result<std::vector<PluginVolume>>> list();

 private:
  enum class State { kUnknown, kVolumeDriver, kOtherPlugin };
  Task<Result<Json>> post(std::string method, JsonObject arguments, Duration timeout);
  Task<Result<Json>> call(std::string method, JsonObject arguments, Duration timeout);

  std::string name_;
  HostFiles& files_;
  CallPlugin call_plugin_;
  State state_ = State::kUnknown;
  std::string scope_ = "local";
};

}  // namespace panal
