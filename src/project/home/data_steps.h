// Carries out the steps of a plan that copy and exchange data: copy while it runs, stop, copy the rest, sync,
// rename. A repeated order can repeat each of them.
#pragma once
#include "project/state/data_sets.h"
#include "project/state/survey.h"

namespace panal::project {

class DataSteps {
 public:
  // `release` has the hooks and dependencies by which the containers stop.
  DataSteps(const Machine& machine, const Store& store, std::string deployment, const Release& release)
      : machine_(machine), store_(store), deployment_(std::move(deployment)), release_(release) {}

  // Returns the planned checkpoints that the deployment needs before it converges `services`.
  Result<DataSets> select_due(DataSets planned, const std::vector<std::string>& services,
                              const HomeState& home) const;
  // Copies the data while its services run, and gives the sets their IDs and directories.
  Result<> begin_checkpoints(DataSets& due) const;
  // Stops the upgraded services, and copies the rest while the other writers are paused.
  Result<> finish_checkpoints(const DataSets& due) const;

  Result<> stop(const std::vector<std::string>& services) const;
  // Stops all that uses the sets' mounts, sets the live data aside, and puts the sets in its place. No
  // container of the project can start until end_exchange(), so none runs on a mixture or with the wrong
  // image.
  Result<> exchange(const DataSets& incoming, const HomeState& home,
                    const std::vector<std::string>& working_ids = {}) const;
  // Makes the renames that an interrupted exchange has left. It ends one of an earlier deployment.
  Result<> finish_exchange() const;
  Result<> end_exchange() const;

 private:
  std::string make_id(const DataSet& set) const;
  Result<std::string> make_directory(const std::string& id, size_t index, const DataCopy& copy) const;
  Result<> add_checkpoint(DataSet& set) const;
  Result<std::vector<std::string>> list_saving_databases(const DataSet& set) const;
  Result<> rename_data() const;
  Result<> copy(const DataSet& set, const std::string& note) const;
  Result<> store(const DataSet& set, const std::string& replaced_id = "") const;

  const Machine& machine_;
  const Store& store_;
  const std::string deployment_;
  const Release& release_;
};

}  // namespace panal::project
