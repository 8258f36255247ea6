// The hidden command `panal __project`, which the daemon runs for each request of the web UI about a project.
#pragma once

namespace panal::browser {

int run_browser_agent();

}  // namespace panal::browser
