// What a builder may ask the client of a build for, and nothing else.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "client/config.h"
#include "sys/rpc/grpc_wire.h"

namespace panal::cli {

struct SecretPlace {
  std::string file, variable;  // one of them
};

/// Where --output puts what comes of the build.
struct ResultPlace {
  std::string folder, file;  // one of them, or none: it stays at the engine. "-": stdout
};

struct Offer {
  const Config& config;
  std::string shared_key;                      // names the context's folder among others
  std::map<std::string, std::string> folders;  // by the names that the build has for them
  std::map<std::string, SecretPlace> secrets;
  std::map<std::string, std::string> agents;  // sockets of SSH agents
  std::vector<ResultPlace> results;           // by the number of the output
  std::string upload;                         // the path under which stdin may be fetched; empty: it may not
  std::string upload_begin;                   // what has been read of it
  std::map<std::string, std::string> blobs;   // folders of caches, by the names that the builder has for them
};

/// The calls that answer() knows.
std::vector<std::string> offered_calls();

/// Answers the builder's calls.
class Answers {
 public:
  Answers(AsioLoop& loop, const Offer& offer) : loop_(loop), offer_(offer) {}
  Task<RpcEnd> answer(IncomingCall& call);

 private:
  friend struct CallNames;
  Task<RpcEnd> health(IncomingCall& call);
  Task<RpcEnd> folder(IncomingCall& call);
  Task<RpcEnd> secret(IncomingCall& call);
  Task<RpcEnd> credentials(IncomingCall& call);
  Task<RpcEnd> check_agent(IncomingCall& call);
  Task<RpcEnd> forward_agent(IncomingCall& call);
  Task<RpcEnd> upload(IncomingCall& call);
  Task<RpcEnd> take_result(IncomingCall& call);
  Task<RpcEnd> blobs(IncomingCall& call);
  Task<Result<>> take_file(IncomingCall& call, const std::string& file);

  AsioLoop& loop_;
  const Offer& offer_;
};

}  // namespace panal::cli
