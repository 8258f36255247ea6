// Fuzzes the ARP frames that arrive from other nodes. The input also serves as a node's path report, which
// the leader must be able to summarize.
#include "base/json.h"
#include "doctor/path_checks.h"
#include "fuzz.h"
#include "network/probe_packet.h"
#include "swarm/path_summary.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto input = as_text(data, size);
  if (decode_probe_frame(input)) MUST(size >= kProbeFrameBytes);

  const auto report = decode_json<PathReport>(input);
  if (!report) return 0;
  Node first, second;
  first.meta.id = "a";
  second.meta.id = "b";
  const SwarmPaths paths =
      summarize_paths({&first, &second}, {}, {{"a", sanitize_report(*report)}}, {.lists_paths = true});
  MUST(paths.paths.size() <= kMaxReportedPaths);
  DoctorReport diagnosis;
  check_paths(paths, {}, diagnosis);
  for (const auto* list : {&diagnosis.problems, &diagnosis.hints})
    for (const Problem& problem : *list)
      MUST(!problem.message.contains('\n') && !problem.message.contains('\x1b'));
  return 0;
}
