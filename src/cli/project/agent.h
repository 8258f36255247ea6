// The hidden command `panal __project`, which the daemon runs for each request of the web UI about a project.
#pragma once

namespace panal::project {

int run_project_agent();

}  // namespace panal::project
