// Carries out the steps of a plan. It decides nothing.
#pragma once
#include "project/plan/plan.h"

namespace panal::project {

// Keeps a copy of each edit that the plan replaces, and makes sure that the store has what it writes. The
// caller then stores the plan's ledger.
Result<> prepare_writes(const Machine& machine, const Store& store, const Release& release, const Plan& plan);
// Makes the ledger's pending writes, also those of an attempt that was interrupted, and stores it.
Result<> finish_writes(const Machine& machine, const Store& store, Ledger& ledger);
// Restarts the guests whose owners run again, and removes them from the list.
Result<> rejoin_guests(Engine& engine, std::vector<Guest>& guests);

class ContainerSteps {
 public:
  ContainerSteps(const Machine& machine, const std::string& project, const HomeState& home, const Goal& goal,
                 const Plan& plan);

  // An undo starts the same containers again, with their anonymous volumes.
  Result<> set_obsolete_aside();
  Result<> remove_obsolete();
  // Gives these services their containers, and stops those that have to restart. It starts none.
  Result<> converge(const std::vector<std::string>& services);
  Result<> start(const std::vector<std::string>& services);

 private:
  std::vector<Container> list_obsolete() const;
  Result<> provide_resources();
  Result<> converge(const ResolvedService& service, const ServiceStep& step);
  Result<std::string> create(const ResolvedService& service, int number, const Container* replaced);
  Result<> join_overlays(const ResolvedService& service, const std::string& id,
                         const std::vector<std::string>& attached);

  Engine& engine_;
  const HomeState& home_;
  const Goal& goal_;
  const Plan& plan_;
  const compose::Project lifecycle_;
  std::map<std::string, std::string> owner_ids_;
  std::map<std::string, std::string> late_names_;  // that another container still had, by ID
};

}  // namespace panal::project
