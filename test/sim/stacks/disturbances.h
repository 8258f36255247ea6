// What happens beside a deployment: the leader crashes, and another user writes to a service.
#pragma once
#include "sim/stacks/result_checker.h"

namespace panal::sim {

class Disturbances {
 public:
  using Note = std::function<void(const std::string& step)>;

  Disturbances(Operator& user, ContainerChecker& containers, ResultChecker& results, Random random, Note note)
      : user_(user),
        world_(user.world),
        containers_(containers),
        results_(results),
        random_(random),
        note_(std::move(note)) {}

  // Runs the first seconds of a round. Another user may write to the database of `editable`, which must be
  // atomic. Returns true if one has.
  bool inject(Submission* editable = nullptr);
  // The next leader then gets no report of what the old release has served.
  void crash_leader_after_stop(const StackFile::Entry& old);

 private:
  void crash_leader();
  bool edit_database(Submission& submission);

  Operator& user_;
  SimWorld& world_;
  ContainerChecker& containers_;
  ResultChecker& results_;
  Random random_;
  const Note note_;
};

}  // namespace panal::sim
