// What a builder may ask the client of a build for, and nothing else.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "client/config.h"
#include "sys/rpc/grpc_wire.h"

namespace panal::cli {

struct SecretSource {
  std::string file, variable;  // one of them
};

/// Where --output puts what comes of the build.
struct OutputDestination {
  std::string dir, file;  // one of them, or none: it stays at the engine. "-": stdout
};

struct SessionResources {
  const Config& config;
  std::string shared_key;                         // names the context's folder among others
  std::map<std::string, std::string> local_dirs;  // by the names that the build has for them
  std::map<std::string, SecretSource> secrets;
  std::map<std::string, std::string> ssh_sockets;  // sockets of SSH agents
  std::vector<OutputDestination> outputs;          // by the number of the output
  std::string upload_path;    // the path under which stdin may be fetched; empty: it may not
  std::string upload_prefix;  // what has been read of it
  std::map<std::string, std::string>
      content_stores;  // folders of caches, by the names that the builder has for them
};

/// The calls that answer() knows.
std::vector<std::string> session_methods();

/// Answers the builder's calls.
class SessionServer {
 public:
  SessionServer(AsioLoop& loop, const SessionResources& resources) : loop_(loop), resources_(resources) {}
  Task<RpcStatus> dispatch(IncomingCall& call);

 private:
  friend struct MethodTable;
  Task<RpcStatus> serve_health(IncomingCall& call);
  Task<RpcStatus> serve_directory(IncomingCall& call);
  Task<RpcStatus> serve_secret(IncomingCall& call);
  Task<RpcStatus> serve_credentials(IncomingCall& call);
  Task<RpcStatus> check_ssh_agent(IncomingCall& call);
  Task<RpcStatus> forward_ssh_agent(IncomingCall& call);
  Task<RpcStatus> serve_upload(IncomingCall& call);
  Task<RpcStatus> receive_output(IncomingCall& call);
  Task<RpcStatus> serve_content(IncomingCall& call);
  Task<Result<>> receive_file(IncomingCall& call, const std::string& file);

  AsioLoop& loop_;
  const SessionResources& resources_;
};

}  // namespace panal::cli
