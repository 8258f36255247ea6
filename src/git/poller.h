// Polls the repositories that the swarm follows, and runs the deployments that are due. It works only on the
// leader, and keeps nothing in memory that its successor would need.
#pragma once
#include "git/decisions.h"

namespace panal::git {

constexpr Duration kPollInterval = 1min;

class Poller {
 public:
  Poller(Loop& loop, Host& host) : loop_(loop), host_(host) {}

  Task<void> run(CancelToken& stop);
  // Call it after each change of the store.
  void on_store_changed(bool has_object_changes);

 private:
  struct Repository {
    CheckoutPtr checkout;  // kept only while a project needs it
    MonoTime next_poll = {};
    uint64_t sync_count = 0;  // of the settings, when the last poll began
    int failure_count = 0;
    bool is_polling = false;
  };
  struct Retry {
    MonoTime time = {};
    int count = 0;
  };
  struct Job {
    Run run;
    MonoTime started;
    GitAnnouncement announced = {};
    CancelToken cancel = {};
  };
  // The state of one period as the leader. Its jobs may outlast it.
  struct Term {
    CancelToken cancel;
    std::map<GitRepository, Repository> repositories;
    std::map<std::string, Job> running;          // by project
    std::map<std::string, Retry> retries;        // of the projects that wait
    std::map<std::string, std::string> awaited;  // the open deployments, by stack
    std::set<std::string> owned_stacks;
    uint64_t success_count = 0;
  };
  using TermPtr = std::shared_ptr<Term>;

  bool follows_anything() const;
  void end_term();
  void wake();
  void wake_at(MonoTime time) { next_step_ = std::min(next_step_, time); }
  Task<Result<>> edit(TermPtr term, Host::Edit change);

  Task<Result<>> step();
  // Returns the repositories whose checkout is needed.
  std::set<GitRepository> start_runs(const GitSettings& settings);
  bool has_room_for_run();
  void start_polls(const GitSettings& settings, const std::set<GitRepository>& needed);
  Task<void> poll(TermPtr term, GitFetchRequest request, bool needs_checkout);
  void cancel_obsolete_runs();
  Task<Result<>> deploy(TermPtr term, Job& job);
  Task<void> run_project(TermPtr term, std::string id, bool is_retry);

  Loop& loop_;
  Host& host_;
  TermPtr term_;
  MonoTime next_step_ = {};
  Event woken_;
  Scope jobs_;
};

}  // namespace panal::git
