#include "migration/report.h"

#include <fmt/core.h>

#include "base/text.h"

namespace panal::migration {

template <class A>
void fields(A& a, Blocker& blocker) {
  a("Reason", blocker.reason);
  a("Remedy", blocker.remedy);
}

template <class A>
void fields(A& a, SwarmNode& node) {
  a("ID", node.id);
  a("Hostname", node.hostname);
  a("Addr", node.address);
  a("ManagerAddr", node.manager_address);
  a("IsReady", node.is_ready);
}

template <class A>
void fields(A& a, Report& report) {
  a("Hostname", report.hostname);
  a("NodeID", report.node_id);
  a("DataRoot", report.data_root);
  a("Objects", report.objects);
  a("Skipped", report.skipped);
  a("MatchedSkips", report.matched_skips);
  a("Blockers", report.blockers);
  a("Notes", report.notes);
  a("NeededBytes", report.needed_bytes);
  a("FreeBytes", report.free_bytes);
  a("CopiedBytes", report.copied_bytes);
  a("StopSeconds", report.stop_seconds);
  a("SwitchSeconds", report.switch_seconds);
  a("CertificateIssued", report.certificate_issued);
  a("Nodes", report.nodes);
  a("ServiceImages", report.service_images);
  a("DockerCA", report.docker_ca);
  a("CertificateSeconds", report.certificate_seconds);
}

Json encode_report(const Report& report) { return to_json(report); }
Result<Report> decode_report(const Json& json) { return from_json<Report>(json); }

std::string summarize_names(const std::vector<std::string>& names) {
  constexpr size_t kMaxNames = 8;
  if (names.size() <= kMaxNames) return join(names, ", ");
  return fmt::format("{} and {} more", join(std::span(names).first(kMaxNames), ", "),
                     names.size() - kMaxNames);
}

static std::string format_report(const Report& report) {
  const auto size = [](int64_t bytes) { return human_size(static_cast<double>(bytes)); };
  std::string text = report.hostname + "\n";
  const auto add = [&text](const char* title, const std::string& value) {
    text += fmt::format("  {:<12} {}\n", title, value);
  };
  // A node that could not be examined has only its blocker.
  if (!report.data_root.empty()) {
    add("Moves:", join(report.objects, ", ") + (report.objects.empty() ? "" : " and ") + "the settings");
    if (!report.skipped.empty()) add("Skipped:", join(report.skipped, ", "));
    add("Disk space:", fmt::format("up to {} in {}, which has {} free", size(report.needed_bytes),
                                   report.data_root, size(report.free_bytes)));
    if (report.copied_bytes > 0)
      add("Copies:", size(report.copied_bytes) + " of volumes, from another file system");
  }
  for (const std::string& note : report.notes) add("Note:", note);
  for (const Blocker& blocker : report.blockers) {
    add("BLOCKER:", blocker.reason);
    if (!blocker.remedy.empty()) add("", "Remedy: " + blocker.remedy + ".");
  }
  return text;
}

std::string format_reports(const std::vector<Report>& reports) {
  std::string text;
  int64_t stop_seconds = 0, switch_seconds = 0;
  for (const Report& report : reports) {
    text += format_report(report) + "\n";
    stop_seconds = std::max(stop_seconds, report.stop_seconds);
    switch_seconds = std::max(switch_seconds, report.switch_seconds);
  }
  if (switch_seconds == 0) return text;
  if (stop_seconds == 0) return text + "Expected downtime: none, because no container is running.\n";
  return text +
         fmt::format(
             "Expected downtime: about {} s, plus the time that the containers take to stop (up to {} s "
             "each) and to start.\n",
             switch_seconds, stop_seconds);
}

}  // namespace panal::migration
