#include "cli/ui/viewer/filter.h"

#include <doctest/doctest.h>

namespace panal::cli {

TEST_CASE("viewers: rows keep names, states and numbers") {
  const std::string visible =
      R"({"all":true,"now":15,"me":"n1","cluster":{"id":"c","name":"default"},)"
      R"("nodes":[{"id":"n1","name":"node1","state":"ready","cpus":4}],)"
      R"("services":[{"id":"s1","name":"web","mode":"replicated","wanted":2,)"
      R"("ports":[{"published":80,"target":8080}],"networks":["x"],"update":{"state":"paused","done":1}}],)"
      R"("tasks":[{"id":"t1","service":"s1","state":"pending",)"
      R"("why":{"code":"no-node","nodes":[{"node":"n1","reason":"memory","free":1,"needed":2}]}}],)"
      R"("gone":{"tasks":["t0"]}})";
  CHECK(filter_viewer_line(visible) == visible + "\n");
  CHECK(filter_viewer_line("{}") == "{}\n");
}

TEST_CASE("viewers: free text and unknown fields are removed") {
  const std::string line =
      R"({"secrets":[{"id":"a","name":"HIDDEN"}],"configs":[{"name":"HIDDEN"}],"volumes":[{"name":"HIDDEN"}],)"
      R"("later":"HIDDEN","cluster":"HIDDEN","gone":{"secrets":["HIDDEN"]},)"
      R"("nodes":[{"id":"n1","labels":{"HIDDEN":"HIDDEN"},"message":"HIDDEN","name":{"HIDDEN":"HIDDEN"}}],)"
      R"("services":[{"id":"s1","labels":{"auth":"HIDDEN"},"asks":{"a":"HIDDEN"},"env":["HIDDEN"],)"
      R"("networks":[{"a":"HIDDEN"},["HIDDEN"]],"update":{"message":"HIDDEN"}},"HIDDEN"],)"
      R"("tasks":[{"id":"t1","error":"exec: HIDDEN: not found","message":"HIDDEN",)"
      R"("why":{"text":"HIDDEN","help":[{"command":"HIDDEN"}]}}]})";
  const std::string kept = filter_viewer_line(line);
  CHECK(kept.find("HIDDEN") == kept.npos);
  CHECK(kept.find(R"("id":"t1")") != kept.npos);
  CHECK(filter_viewer_line("HIDDEN").empty());
  CHECK(filter_viewer_line(R"(["HIDDEN"])").empty());
}

TEST_CASE("viewers: a problem keeps its kind, but not its object or its texts") {
  CHECK(filter_viewer_line(R"({"problems":[{"kind":"route","object":"route/HIDDEN","message":"HIDDEN",)"
                           R"("fix":"HIDDEN","commands":["HIDDEN"],"since":5}]})") ==
        R"({"problems":[{"kind":"route","since":5}]})"
        "\n");
}

TEST_CASE("viewers: the reason why a task is pending does not quote its constraints") {
  const auto visible = [](const std::string& obstacle) {
    return filter_viewer_line(R"({"tasks":[{"why":{"nodes":[)" + obstacle + "]}}]}");
  };
  CHECK(visible(R"({"reason":"constraint","what":"node.labels.customer==x"})") ==
        visible(R"({"reason":"other"})"));
  CHECK(!visible(R"({"reason":"resource","what":"HIDDEN"})").contains("HIDDEN"));
  CHECK(!visible(R"({"what":"HIDDEN"})").contains("HIDDEN"));
  CHECK(visible(R"({"reason":"port","what":"80/tcp"})").contains("80/tcp"));
}

TEST_CASE("viewers: a task error is reduced to its well-known phrase") {
  CHECK(filter_viewer_line(R"({"tasks":[{"error":"task: non-zero exit (137): out of memory, HIDDEN"}]})") ==
        "{\"tasks\":[{\"error\":\"out of memory\"}]}\n");
}

TEST_CASE("viewers: the status keeps its states, but not its texts or the names of sites") {
  ViewerFilter filter;
  CHECK(filter
            .feed(R"({"Workloads":[{"Name":"web","State":"failing","Message":"HIDDEN"}],)"
                  R"("Sites":[{"Route":"HIDDEN","State":"failing","Message":"HIDDEN"}],)"
                  R"("Protection":[{"Name":"Backups","Message":"HIDDEN"}],"Notes":["HIDDEN"],)"
                  R"("Problems":[{"Kind":"route","Object":"HIDDEN","Fix":"HIDDEN","Commands":["HIDDEN"]}]})")
            .empty());
  CHECK(filter.finish() == R"({"Workloads":[{"Name":"web","State":"failing"}],"Sites":[{"State":"failing"}],)"
                           R"("Protection":[{"Name":"Backups"}],"Problems":[{"Kind":"route"}]})"
                           "\n");
  CHECK(filter.finish().empty());
}

TEST_CASE("viewers: a chunked response is filtered line by line") {
  ViewerFilter filter;
  CHECK(filter.feed("{\"now\":1}\n{\"no").compare("{\"now\":1}\n") == 0);
  CHECK(filter.feed("w\":2").empty());
  CHECK(filter.feed("}\n{}\n") == "{\"now\":2}\n{}\n");
}

}  // namespace panal::cli
