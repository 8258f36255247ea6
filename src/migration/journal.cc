#include "migration/journal.h"

#include "base/fd.h"
#include "migration/files.h"
#include "migration/host.h"

namespace panal::migration {

static const std::string kJournalFile = kStateDir + std::string("/journal.json");
// A rollback must be able to write the journal on a full disk.
static const std::string kReserveFile = kStateDir + std::string("/reserve");
static constexpr size_t kReserveBytes = 4 << 20;

static constexpr std::array<std::string_view, 8> kPhaseNames = {
    "preparing", "switching", "following", "migrated", "leaving", "returning", "finishing", "resuming"};
static std::string_view name_of(Phase phase) { return kPhaseNames.at(static_cast<size_t>(phase)); }
static bool from_name(std::string_view name, Phase& phase) {
  const auto* found = std::ranges::find(kPhaseNames, name);
  if (found != kPhaseNames.end()) phase = static_cast<Phase>(found - kPhaseNames.begin());
  return found != kPhaseNames.end();
}

template <class A>
static void set_field(A& a, std::string_view key, std::set<std::string>& set) {
  std::vector<std::string> list(set.begin(), set.end());
  a.opt(key, list);
  if constexpr (A::kReading) set = {list.begin(), list.end()};
}

template <class A>
void fields(A& a, Expectation& expected) {
  a("ID", expected.id);
  a("Name", expected.name);
  a.opt("IsHealthy", expected.is_healthy);
  a.opt("Ports", expected.ports);
  a.opt("AnsweringPorts", expected.answering_ports);
}

template <class A>
void fields(A& a, ServiceConstraints& constraints) {
  set_field(a, "Rules", constraints.rules);
  a("Nodes", constraints.nodes);
  set_field(a, "Sources", constraints.sources);
}

template <class A>
void fields(A& a, PanalState& state) {
  set_field(a, "Running", state.running);
  set_field(a, "Paused", state.paused);
  a.opt("Availability", state.availability);
  a.opt("Placements", state.placements);
}

template <class A>
void fields(A& a, Journal& journal) {
  a("Phase", journal.phase);
  a("Hostname", journal.hostname);
  a.opt("IsManager", journal.is_manager);
  a("DockerRoot", journal.docker_root);
  a("DockerSocket", journal.docker_socket);
  a("DockerExecRoot", journal.docker_exec_root);
  a.opt("ContainerdSocket", journal.containerd_socket);
  a("DataRoot", journal.data_root);
  a.opt("HasViews", journal.has_views);
  a.opt("OwnsPanal", journal.owns_panal);
  a.opt("HasStopped", journal.has_stopped);
  a.opt("HasServed", journal.has_served);
  set_field(a, "Stopped", journal.stopped);
  set_field(a, "Running", journal.running);
  set_field(a, "Paused", journal.paused);
  set_field(a, "Volumes", journal.volumes);
  set_field(a, "CopiedVolumes", journal.copied_volumes);
  a.opt("SwitchTime", journal.switch_time_ns);
  set_field(a, "Skipped", journal.skipped);
  set_field(a, "UsedPaths", journal.used_paths);
  a.opt("NewVolumes", journal.new_volumes);
  a.opt("WorkingContainers", journal.working_containers);
  set_field(a, "WorkingServices", journal.working_services);
  a.opt("Units", journal.units);
  a.opt("PanalState", journal.panal_state);
  a.opt("FirstManager", journal.first_manager);
  a.opt("FirstManagerAddr", journal.first_manager_address);
  a.opt("DockerCA", journal.docker_ca);
  a.opt("SSHHosts", journal.ssh_hosts);
  a.opt("Availability", journal.availability);
  a.opt("Placements", journal.placements);
  a.opt("LastPlacements", journal.last_placements);
  a("ManagerCount", journal.manager_count);
  a.opt("Constraints", journal.constraints);
  a.opt("UnlockKeyDigest", journal.unlock_key_digest);
  a.opt("RollbackDeadline", journal.rollback_deadline);
}

std::string Journal::docker_dir(const std::string& name) const {
  const std::string aside = set_aside_dir() + "/" + name;
  return may_exist(aside) ? aside : docker_root + "/" + name;
}

Result<> Journal::save() const {
  if (!exists(kJournalFile)) {
    TRYV(make_dirs(kStateDir));
    TRYV(write_file(kReserveFile, std::string(kReserveBytes, '#')));
    TRYV(sync_file_system(kStateDir));
  }
  const std::string text = encode_json(*this);
  auto written = write_file_atomic(kJournalFile, text);
  if (written || ::unlink(kReserveFile.c_str()) != 0) return written;
  return write_file_atomic(kJournalFile, text);
}

Result<> Journal::advance(Phase next) {
  const Phase previous = std::exchange(phase, next);
  auto saved = save();
  if (!saved) phase = previous;
  return saved;
}

Result<std::optional<Journal>> Journal::load() {
  const auto text = read_file(kJournalFile, 256 << 20);
  if (!text && text.error().code == Code::kNotFound) return std::nullopt;
  if (!text) return fail(text.error());
  return about("file", kJournalFile, decode_json<Journal>(*text));
}

Result<> Journal::remove() const {
  TRYV(remove_tree(kJournalFile));
  TRYV(sync_file_system(kStateDir));
  // Releases before 0.16.0 accepted a data root in this directory.
  if (is_within(trace_path(data_root).back(), trace_path(kStateDir).back())) return {};
  return remove_tree(kStateDir);
}

}  // namespace panal::migration
