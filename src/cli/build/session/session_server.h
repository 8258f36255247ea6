// Implements the client's side of a BuildKit session. The builder can reach only the directories, secrets,
// agents and outputs that SessionResources lists, and the user's registry credentials.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "client/config.h"
#include "sys/rpc/grpc_wire.h"

namespace panal::cli {

struct SecretSource {
  std::string file, variable;  // Exactly one is used.
};

// Where the client writes one output of the build.
struct OutputDestination {
  std::string dir, file;  // Both are empty if the output stays in the daemon. The file "-" is stdout.
};

struct SessionResources {
  const client::Config& config;
  std::string shared_key;                         // identifies the builder's cached copy of the context
  std::map<std::string, std::string> local_dirs;  // by their names in the build
  std::map<std::string, SecretSource> secrets;
  std::map<std::string, std::string> ssh_sockets;     // by their --ssh IDs
  std::vector<OutputDestination> outputs;             // by exporter index
  std::string upload_path;                            // the URL path that serves stdin; empty if none does
  std::string upload_prefix;                          // the bytes already read from stdin
  std::map<std::string, std::string> content_stores;  // OCI layout directories by store ID
};

// Returns the gRPC methods that SessionServer implements.
std::vector<std::string> session_methods();

// Handles the builder's calls on the session connection.
class SessionServer {
 public:
  SessionServer(AsioLoop& loop, const SessionResources& resources) : loop_(loop), resources_(resources) {}
  Task<RpcStatus> dispatch(IncomingCall& call);

 private:
  friend struct MethodTable;
  Task<RpcStatus> serve_health(IncomingCall& call);
  // Sends the requested files of a local directory, such as the build context.
  Task<RpcStatus> serve_directory(IncomingCall& call);
  Task<RpcStatus> serve_secret(IncomingCall& call);
  Task<RpcStatus> serve_credentials(IncomingCall& call);
  Task<RpcStatus> check_ssh_agent(IncomingCall& call);
  Task<RpcStatus> forward_ssh_agent(IncomingCall& call);
  Task<RpcStatus> serve_upload(IncomingCall& call);
  // Writes the result of an exporter to its local destination, which is a file or a directory.
  Task<RpcStatus> receive_output(IncomingCall& call);
  Task<RpcStatus> serve_content(IncomingCall& call);
  Task<Result<>> receive_file(IncomingCall& call, const std::string& file);

  AsioLoop& loop_;
  const SessionResources& resources_;
};

}  // namespace panal::cli
