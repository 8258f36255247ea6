#include "engine/volumes/plugin_client.h"

#include <algorithm>

#include "base/text.h"
#include "engine/volumes/plugin_discovery.h"

namespace panal {

// The handshake needs no storage, and `docker info` waits for it.
static constexpr Duration kHandshakeTimeout = 5s;
// These are dockerd's timeouts. The long one is for Create and Mount.
static constexpr Duration kPluginTimeout = 1min;
static constexpr Duration kLongPluginTimeout = 2min;
static constexpr size_t kMaxPluginErrorBytes = 4096;

// Plugins are written against Go's decoder, which ignores the case of keys and accepts null for any field.
static const Json& plugin_field(const Json& object, std::string_view key) {
  static const Json kNull;
  const Json* value = object.is_object() ? find_field(object.get_object(), key) : nullptr;
  return value ? *value : kNull;
}

static std::string plugin_text(const Json& object, std::string_view key) {
  const Json& value = plugin_field(object, key);
  return value.is_string() ? std::string(value.get_string()) : "";
}

static PluginVolume read_plugin_volume(const Json& json) {
  const Json& status = plugin_field(json, "Status");
  return {plugin_text(json, "Name"), plugin_text(json, "Mountpoint"),
          parse_rfc3339(plugin_text(json, "CreatedAt")).value_or(WallTime{}),
          status.is_object() ? status.get_object() : JsonObject{}};
}

// Returns the JSON body of a successful response. A plugin reports a failure in the field "Err", or with an
// HTTP status other than 200.
static Result<Json> read_plugin_response(const PluginResponse& response) {
  auto json = parse_json(response.body);
  std::string message = json ? plugin_text(*json, "Err") : "";
  if (message.empty() && response.status != 200) {
    message = trim(response.body);
    if (message.empty()) message = "HTTP status " + std::to_string(response.status);
  }
  if (!message.empty())
    return fail(Code::kInternal, kPluginRefused, to_utf8(message.substr(0, kMaxPluginErrorBytes)));
  if (!json) return fail(Code::kInternal, "invalid response: " + json.error().message);
  return json;
}

// Sends one request without activating the plugin first. An error that the plugin reports has the reason
// kPluginRefused, and a plugin that cannot be reached kPluginMissing.
Task<Result<Json>> PluginClient::post(std::string method, JsonObject arguments, Duration timeout) {
  auto socket = find_plugin_socket(files_, name_);
  Result<PluginResponse> response;
  if (socket)
    response = co_await call_plugin_({*socket, method, dump(arguments), timeout});
  else
    response = fail(socket.error());
  if (!response && (!socket || response.error().code == Code::kUnavailable)) {
    // The plugin may be restarting, so the next call repeats the handshake.
    state_ = State::kUnknown;
    co_return fail(socket ? Code::kInternal : socket.error().code, kPluginMissing,
                   "error looking up volume plugin " + name_ + ": " + response.error().message);
  }
  Result<Json> json = response ? read_plugin_response(*response) : fail(response.error());
  if (!json) co_return fail(wrap(method, json.error()));
  co_return json;
}

Task<Result<>> PluginClient::activate() {
  if (state_ == State::kUnknown) {
    CO_TRY(const Json manifest, co_await post("Plugin.Activate", {}, kHandshakeTimeout));
    const Json& kinds = plugin_field(manifest, "Implements");
    const bool is_driver =
        kinds.is_array() && std::ranges::count(kinds.get_array(), Json("VolumeDriver")) > 0;
    if (is_driver) {
      // This call is optional for a plugin.
      const auto response = co_await post("VolumeDriver.Capabilities", {}, kHandshakeTimeout);
      const std::string scope = response ? plugin_text(plugin_field(*response, "Capabilities"), "Scope") : "";
      scope_ = lower(scope) == "global" ? "global" : "local";
    }
    state_ = is_driver ? State::kVolumeDriver : State::kOtherPlugin;
  }
  if (is_active()) co_return Result<>{};
  co_return fail(Code::kNotFound, "error looking up volume plugin " + name_ +
                                      ": Plugin does not implement the requested driver");
}

// The liveness check has no method, so it only connects, because plugins log their requests. If it fails,
// activate() repeats the handshake and reports the error.
Task<Result<>> PluginClient::probe() {
  if (const auto socket = find_plugin_socket(files_, name_); socket && is_active()) {
    const PluginRequest connection{.socket_path = *socket, .timeout = kHandshakeTimeout};
    if (!co_await call_plugin_(connection)) state_ = State::kUnknown;
  }
  co_return co_await activate();
}

Task<Result<Json>> PluginClient::call(std::string method, JsonObject arguments, Duration timeout) {
  // The request itself is not sent if the handshake fails.
  if (auto active = co_await activate(); !active) co_return fail(with_reason(kPluginMissing, active.error()));
  co_return co_await post("VolumeDriver." + method, std::move(arguments), timeout);
}

Task<Result<>> PluginClient::create(std::string volume, std::map<std::string, std::string> options) {
  JsonObject arguments{{"Name", volume}, {"Opts", to_json(options)}};
  CO_TRYV(co_await call("Create", std::move(arguments), kLongPluginTimeout));
  co_return Result<>{};
}

Task<Result<>> PluginClient::remove(std::string volume) {
  JsonObject arguments{{"Name", volume}};
  CO_TRYV(co_await call("Remove", std::move(arguments), kPluginTimeout));
  co_return Result<>{};
}

Task<Result<std::string>> PluginClient::mount(std::string volume, std::string mount_id) {
  JsonObject arguments{{"Name", volume}, {"ID", mount_id}};
  CO_TRY(const Json response, co_await call("Mount", std::move(arguments), kLongPluginTimeout));
  std::string path = plugin_text(response, "Mountpoint");
  if (!path.starts_with('/') || path.contains('\0'))
    co_return fail(Code::kInternal, "VolumeDriver.Mount: the plugin did not return an absolute path");
  co_return std::move(path);
}

Task<Result<>> PluginClient::unmount(std::string volume, std::string mount_id) {
  JsonObject arguments{{"Name", volume}, {"ID", mount_id}};
  CO_TRYV(co_await call("Unmount", std::move(arguments), kPluginTimeout));
  co_return Result<>{};
}

Task<Result<PluginVolume>> PluginClient::get(std::string volume) {
  const JsonObject arguments{{"Name", volume}};
  CO_TRY(const Json response, co_await call("Get", arguments, kPluginTimeout));
  const Json& json = plugin_field(response, "Volume");
  if (!json.is_object()) co_return fail(Code::kNotFound, kPluginRefused, "VolumeDriver.Get: no such volume");
  PluginVolume found = read_plugin_volume(json);
  found.name = volume;
  // The mount point is optional in the response to Get.
  if (found.mountpoint.empty())
    if (const auto path = co_await call("Path", arguments, kPluginTimeout))
      found.mountpoint = plugin_text(*path, "Mountpoint");
  co_return std::move(found);
}

Task<Result<std::vector<PluginVolume>>> PluginClient::list() {
  CO_TRY(const Json response, co_await call("List", {}, kPluginTimeout));
  std::vector<PluginVolume> volumes;
  if (const JsonArray* array = plugin_field(response, "Volumes").if_array())
    for (const Json& json : *array)
      if (PluginVolume volume = read_plugin_volume(json); !volume.name.empty())
        volumes.push_back(std::move(volume));
  co_return std::move(volumes);
}

}  // namespace panal
