// The Engine API client of the CLI, Compose, the web UI server and the lab. It works with Panal and with
// Docker, and falls back to the API version of an older daemon. It refuses a Panal daemon before 0.22.0 for
// all but Docker's own features. Calls block, each request has its own connection, and several threads may
// share one Client.
//
// Typed calls are grouped by resource, as in client.containers().list(options). Each group is declared in its
// own header. The untyped calls below them serve endpoints that have no typed call.
#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/json_path.h"
#include "client/dial.h"
#include "client/errors.h"
#include "client/http.h"
#include "client/query.h"

namespace panal::client {

class ContainerApi;  // client/containers.h
class ExecApi;
class ImageApi;    // client/images.h
class NetworkApi;  // client/networks.h
class VolumeApi;   // client/volumes.h
class ServiceApi;  // client/swarm.h
class TaskApi;
class NodeApi;
class SecretApi;
class SwarmApi;
class SystemApi;  // client/system.h

// Answers a request instead of the daemon, or returns nullopt to let it through.
using Interceptor = std::function<std::optional<Result<std::string>>(
    const std::string& method, const std::string& path, const std::string& body)>;

class Client {
 public:
  // `headers` are added to every request. `version` fixes the API version; if it is empty, the client
  // negotiates one. Copies of a Client share the negotiated version.
  Client(Address address, Headers headers, std::string version);

  // Returns a copy that passes each request to `interceptor` first, except uploads and upgrades. Dry runs use
  // this to hold back the requests that would change something.
  Client intercepted(Interceptor interceptor) const;

  Client with_header(std::string name, std::string value) const;

  // Returns a copy whose requests fail with kTimeout if the daemon is silent for this long.
  Client with_timeout(Duration timeout) const;

  // Returns a copy that requests `version` or later, for a feature that the default version lacks. Fails with
  // kUnsupported, naming the feature, if the daemon is older or the user has fixed an older version.
  Result<Client> with_api_version(const std::string& version, const std::string& feature) const;

  // Each group refers to this Client and must not outlive it.
  ContainerApi containers() const;
  ExecApi execs() const;
  ImageApi images() const;
  NetworkApi networks() const;
  VolumeApi volumes() const;
  ServiceApi services() const;
  TaskApi tasks() const;
  NodeApi nodes() const;
  SecretApi secrets() const;
  SecretApi configs() const;
  SwarmApi swarm() const;
  SystemApi system() const;

  // Sends a request whose path has no version prefix. A status of 400 or higher is an error with the daemon's
  // message and a reason from client/errors.h.
  Result<HttpResult> send(const HttpCall& request) const;
  // Returns the response body.
  Result<std::string> call(const std::string& method, const std::string& path, const std::string& body = {},
                           const Headers& headers = {}) const;
  Result<Json> get(const std::string& path) const;
  // Sends no body if `body` is null, and returns null if the response has no body.
  Result<Json> post(const std::string& path, const Json& body = nullptr, const Headers& headers = {}) const;
  Result<> remove(const std::string& path) const;
  // Passes the response body to `sink` as it arrives.
  Result<> stream(const std::string& method, const std::string& path, const BodySink& sink,
                  const std::string& body = {}, const Headers& headers = {}) const;
  // Sends the content of a descriptor as the request body.
  Result<> upload(const std::string& method, const std::string& path, int input_fd, const BodySink& sink,
                  const Headers& headers = {}) const;
  // Upgrades a connection to `protocol`: "tcp" for the streams of a process, or "h2c" for BuildKit.
  Result<HijackedConnection> upgrade(const std::string& path, const std::string& protocol,
                                     const std::string& body = {}, const Headers& headers = {}) const;
  // Sends a POST request and returns as soon as the response header has arrived.
  // The request bypasses the interceptor.
  Result<PendingResponse> begin_post(const std::string& path) const;
  // Waits for the body of a response from begin_post().
  Result<Json> finish_post(PendingResponse pending) const;

  // Opens a connection without sending a request.
  Result<Fd> connect() const;
  const Address& address() const { return address_; }
  // Returns the API version that requests use: the one that the user has fixed, or else the lower of the
  // default version and the daemon's newest. It pings the daemon if the version is not settled yet.
  Result<std::string> negotiate_version() const;

 private:
  class ApiVersion;

  // Connects and writes the request, except for an uploaded body.
  Result<OpenRequest> open_request(const HttpCall& request) const;

  Address address_;
  Headers headers_;
  std::shared_ptr<ApiVersion> version_;
  std::shared_ptr<std::atomic<bool>> is_release_checked_ = std::make_shared<std::atomic<bool>>(false);
  Interceptor interceptor_;
  std::optional<Duration> timeout_;
};

}  // namespace panal::client
