// Lets this node be the home of projects. The daemon has no Compose code: it runs the client for each
// preparation and each order of the leader, on a socket of its own.
#pragma once
#include "api/api.h"
#include "daemon/config/options.h"
#include "daemon/last_runs.h"
#include "daemon/project_jobs.h"
#include "daemon/project_watch.h"
#include "node/home_server.h"
#include "sys/http/server.h"

namespace panal {

class FactSource;

// Only root can reach this socket.
inline std::string home_socket_path(const DaemonOptions& options) { return options.exec_root + "/home.sock"; }

// Must be created before the swarm resumes, and must live until the process exits.
class ProjectServices {
 public:
  ProjectServices(AsioLoop& loop, const DaemonOptions& options, Api& api, HttpServer& server,
                  FactSource& facts, const std::string& program_dir);

  void stop() {
    server_.stop();
    jobs_.stop();
    watch_.stop();
    stop_.cancel();
  }
  Task<Result<std::string>> run_timed_client(std::string mode, std::string request, Duration timeout,
                                             CancelToken& cancel);

 private:
  // Opens the socket, and returns the command line.
  Result<std::vector<std::string>> prepare_client(std::string mode);
  Task<Result<std::string>> run_client(std::string mode, Source input, Sink output, CancelToken& cancel);
  Task<Result<>> handle_home_job(std::string mode, Call& call);
  Task<stacks::HomeResult> carry_out(stacks::HomeOrder order, std::shared_ptr<CancelToken> cancel);
  std::vector<stacks::HomeContainer> observe(const std::string& project);
  Task<void> expire_checkpoints();
  Result<> check_permitted(bool is_own_request) const;

  AsioLoop& loop_;
  const DaemonOptions& options_;
  ApiDeps& deps_;
  HttpServer& http_;
  FactSource& facts_;
  const std::string client_path_;
  bool is_listening_ = false;
  MonoTime next_refresh_;
  HomeServer server_;
  ProjectJobs jobs_;
  LastRuns last_runs_;
  ProjectWatch watch_;
  CancelToken stop_;
  Scope scope_;
};

}  // namespace panal
