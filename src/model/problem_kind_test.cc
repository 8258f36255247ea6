#include "model/problem_kind.h"

#include <doctest/doctest.h>

#include "base/json.h"
#include "model/doctor_report.h"

namespace panal {

TEST_CASE("problem kinds: each one survives a JSON round trip") {
  for (int i = 0; i < static_cast<int>(ProblemKind::kCount); ++i) {
    const auto kind = static_cast<ProblemKind>(i);
    const std::string text = encode_json(Problem{.kind = kind});
    CAPTURE(text);
    CHECK((decode_json<Problem>(text).value().kind == kind));
  }
  CHECK(encode_json(Problem{.kind = ProblemKind::kNodePortClosed})
            .starts_with(R"({"Check":"ports","Kind":"port-closed","Object":"",)"));
}

TEST_CASE("problem kinds: one of another release keeps its names") {
  for (const std::string names :
       {R"({"Check":"disk","Kind":"disk-slow")", R"({"Check":"later","Kind":"job")"})
    CHECK(encode_json(decode_json<Problem>(names + "}").value()).starts_with(names));

  const OpenProblemKind older = decode_json<Problem>(R"({"Check":"disk"})").value().kind;
  CHECK(older.name() == "disk");
  CHECK(older.has_check_of(ProblemKind::kDiskFull));
  CHECK((older != ProblemKind::kDiskFull));
}

}  // namespace panal
