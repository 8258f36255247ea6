cmake_minimum_required(VERSION 3.25)
if(NOT CMAKE_CXX_COMPILER)
  set(CMAKE_C_COMPILER clang-19)
  set(CMAKE_CXX_COMPILER clang++-19)
endif()
file(STRINGS VERSION panal_version LIMIT_COUNT 1)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS VERSION)
project(panal VERSION ${panal_version} LANGUAGES C CXX)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_CXX_FLAGS_RELEASE "-O1 -g1")
# For tests: compiled in a third of the time. Programs are slower, crashes show no lines.
set(CMAKE_CXX_FLAGS_QUICK "-O0 -g0")
set(CMAKE_C_FLAGS_QUICK "-O1")
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
# A tree of its own for tests.
set(PANAL_SANITIZE "" CACHE STRING "address: AddressSanitizer and UndefinedBehaviorSanitizer; thread: ThreadSanitizer")
option(PANAL_FUZZ "libFuzzer targets (test/fuzz)" OFF)
# Takes half of the processor time to build all, and longer for each file that changes: for a tree that is built once.
option(PANAL_BATCHES "Neighbouring files are compiled as one (cmake/batches.py)" OFF)

if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang" OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 19)
  message(FATAL_ERROR "Panal needs clang 19 or newer (GCC 12 miscompiles coroutines); run scripts/setup")
endif()
find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE})
endif()

find_package(PkgConfig REQUIRED)
find_package(Boost 1.83 REQUIRED)
find_package(OpenSSL 3 REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(SQLITE REQUIRED IMPORTED_TARGET sqlite3)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(MNL REQUIRED IMPORTED_TARGET libmnl)
pkg_check_modules(RE2 REQUIRED re2)
find_library(TIME_ZONES date-tz REQUIRED)
# libarchive from its archive file, with the four packers that layers come in: the shared one brings libxml2, ICU and
# nettle, and panal-unpack, which is started for each layer and each build, would take twice as long to load. A fixed
# libarchive therefore asks for a rebuild.
pkg_check_modules(ARCHIVE REQUIRED libarchive)
find_library(ARCHIVE_STATIC libarchive.a REQUIRED)
find_library(CRYPTO_STATIC libcrypto.a REQUIRED)  # SHA-256 alone is taken out of it
set(UNPACK_LIBRARIES ${ARCHIVE_STATIC} lzma bz2 zstd z ${CRYPTO_STATIC})
pkg_check_modules(CURL REQUIRED libcurl>=7.85)  # headers: panal-unpack loads the library where it needs it
pkg_check_modules(SECCOMP REQUIRED IMPORTED_TARGET libseccomp)
pkg_check_modules(RAFT REQUIRED raft)
# The names of the shared protobuf, RE2 and {fmt} libraries differ between distributions, so a build on Debian 12 links them
# statically, and its package also runs on later releases.
pkg_check_modules(PROTOBUF REQUIRED protobuf-lite)
find_library(PROTOBUF_STATIC libprotobuf-lite.a REQUIRED)
if(RE2_LIBRARIES STREQUAL re2)  # Newer versions need Abseil and stay shared.
  find_library(RE2_STATIC libre2.a REQUIRED)
  set(RE2_LIBRARIES ${RE2_STATIC})
endif()
# Earlier versions violate Raft's safety, and src/sys/raft/shim.c writes to the internal structures of this one.
if(NOT RAFT_VERSION VERSION_EQUAL 0.22.1)
  message(FATAL_ERROR "Panal requires exactly libraft 0.22.1, but found ${RAFT_VERSION}; see docs/internals/dependencies.md")
endif()

# The precompiled header keeps no times, so that ccache finds what a build in another clone at this path left.
add_compile_options("$<$<COMPILE_LANGUAGE:CXX>:SHELL:-Xclang -fno-pch-timestamp>")
add_compile_options(-Wall -Wextra -Wno-missing-field-initializers -Wno-deprecated-declarations -fno-omit-frame-pointer -ffunction-sections -fdata-sections)
add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-Wno-missing-designated-field-initializers>)
add_link_options(-fuse-ld=lld-19 -Wl,--gc-sections,--as-needed)
if(PANAL_SANITIZE STREQUAL address)
  # AddressSanitizer stops at null pointers and outside of objects anyway; its checks as calls halve the code to compile.
  add_compile_options(-fsanitize=address,undefined,float-cast-overflow -fno-sanitize=null,object-size,vptr,alignment -fno-sanitize-recover=all
                      "SHELL:-mllvm -asan-instrumentation-with-call-threshold=0")
  add_link_options(-fsanitize=address,undefined)
elseif(PANAL_SANITIZE)
  add_compile_options(-fsanitize=${PANAL_SANITIZE})
  add_link_options(-fsanitize=${PANAL_SANITIZE})
endif()
if(PANAL_SANITIZE)
  add_compile_definitions(_GLIBCXX_ASSERTIONS)
  add_compile_options(-g1)  # for the line numbers in reports
endif()
if(PANAL_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
add_compile_definitions(BOOST_ASIO_NO_DEPRECATED)
include_directories(${CMAKE_SOURCE_DIR}/src ${CMAKE_BINARY_DIR}/gen)
file(CONFIGURE OUTPUT gen/base/version.h CONTENT "#pragma once\n\nnamespace panal {\ninline constexpr const char* kVersion = \"@PROJECT_VERSION@\";\n}\n" @ONLY)

# The precompiled header: the standard library, {fmt} and Boost.JSON. Asio, OpenSSL and nghttp2 stay in sys/.
add_library(pch OBJECT src/base/pch.cc)
set(common_headers <fmt/core.h> <boost/json.hpp> <functional> <map> <memory> <string> <vector> <expected> <coroutine> <chrono> <set> <list> <deque> <optional> <variant> <algorithm> <array> <unordered_map>)
target_precompile_headers(pch PRIVATE ${common_headers})
# The unit tests and the simulator spend most of their time in these layers, so a sanitized Quick build optimizes them.
if(PANAL_SANITIZE AND CMAKE_BUILD_TYPE STREQUAL Quick)
  set(optimized_layers base raft store swarm)
  add_library(pch_optimized OBJECT src/base/pch.cc)
  target_precompile_headers(pch_optimized PRIVATE ${common_headers})
  target_compile_options(pch_optimized PRIVATE -O1)
endif()
# Files of these layers spend half of their compile time in the same project headers, so each layer precompiles them too.
set(api_headers api/api.h base/text.h node/swarm_node.h engine/containers/containers.h)
set(engine_headers base/json.h base/log.h base/task.h base/text.h model/cluster.h model/container.h model/image.h io/loop.h io/stream.h store/store.h)

# Unit tests and fuzzers look at little of the upper floors: at files with a _test.cc beside them, and at these. They are a library of
# their own, so that a sanitized tree need not compile the rest. Does `unit` lack a symbol of these floors, its file belongs here.
set(upper_floors build api client cli daemon)
set(apart src/api/query_parameters.cc src/daemon/config/unsupported.cc src/daemon/config/setting_table.cc src/daemon/config/validation.cc src/daemon/config/runtimes.cc)
foreach(floor ${upper_floors})
  file(GLOB_RECURSE tests CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/src/${floor}/*_test.cc)
  foreach(test ${tests})
    string(REGEX REPLACE "_test\\.cc$" ".cc" tested ${test})
    if(EXISTS ${CMAKE_SOURCE_DIR}/${tested})
      list(APPEND apart ${tested})
    endif()
  endforeach()
endforeach()
list(TRANSFORM apart PREPEND ${CMAKE_SOURCE_DIR}/)

function(panal_batches target sources)
  if(NOT PANAL_BATCHES)
    return()
  endif()
  list(FILTER sources EXCLUDE REGEX "/unpack/sandbox\\.cc$")  # a fuzz target stands in for it, so it is linked by itself
  execute_process(COMMAND /usr/bin/python3 ${CMAKE_SOURCE_DIR}/cmake/batches.py 1500 ${sources} OUTPUT_VARIABLE batches COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCHALL "[^\n]+" batches "${batches}")
  foreach(line ${batches})
    string(REGEX MATCH "^([0-9]+) (.*)" line ${line})
    set_source_files_properties(${CMAKE_MATCH_2} PROPERTIES UNITY_GROUP "${target}_${CMAKE_MATCH_1}")
  endforeach()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
endfunction()

function(panal_floor name)
  cmake_parse_arguments(F "" "" "USES" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/${name}/*.cc)
  list(FILTER sources EXCLUDE REGEX "_test\\.cc$|/main\\.cc$|/pch\\.cc$")
  list(REMOVE_ITEM sources ${apart})
  if(NOT sources)
    add_library(panal_${name} INTERFACE)
    target_link_libraries(panal_${name} INTERFACE ${F_USES})
    return()
  endif()
  panal_library(${name} "${sources}" ${F_USES})
endfunction()

function(panal_library name sources)
  add_library(panal_${name} STATIC ${sources})
  if(DEFINED ${name}_headers)
    list(TRANSFORM ${name}_headers PREPEND ${CMAKE_SOURCE_DIR}/src/)
    target_precompile_headers(panal_${name} PRIVATE ${common_headers} ${${name}_headers})
  elseif(name IN_LIST optimized_layers)
    target_compile_options(panal_${name} PRIVATE -O1)
    target_precompile_headers(panal_${name} REUSE_FROM pch_optimized)
  else()
    target_precompile_headers(panal_${name} REUSE_FROM pch)
  endif()
  panal_batches(panal_${name} "${sources}")
  target_link_libraries(panal_${name} PUBLIC ${ARGN})
endfunction()

# Messages between nodes, and BuildKit's: protobuf's lite runtime, generated once.
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/gen)
set(messages "")
foreach(name wire kit)
  add_custom_command(OUTPUT ${CMAKE_BINARY_DIR}/gen/${name}.pb.cc ${CMAKE_BINARY_DIR}/gen/${name}.pb.h
    COMMAND protoc --cpp_out=${CMAKE_BINARY_DIR}/gen -I ${CMAKE_SOURCE_DIR}/src/model ${CMAKE_SOURCE_DIR}/src/model/${name}.proto
    DEPENDS ${CMAKE_SOURCE_DIR}/src/model/${name}.proto)
  list(APPEND messages ${CMAKE_BINARY_DIR}/gen/${name}.pb.cc ${CMAKE_BINARY_DIR}/gen/${name}.pb.h)
endforeach()
add_library(panal_wire STATIC ${messages})
target_compile_options(panal_wire PRIVATE -w)
target_link_libraries(panal_wire PUBLIC ${PROTOBUF_STATIC})

add_library(panal_raft_shim STATIC src/sys/raft/shim.c)
# The archive file: Debian 12's own shared one is the unsafe 0.15, and a package must run on a machine without backports.
find_library(RAFT_STATIC libraft.a REQUIRED)
target_link_libraries(panal_raft_shim PUBLIC ${RAFT_STATIC})

pkg_check_modules(FMT REQUIRED fmt)
if(FMT_VERSION VERSION_LESS 10)
  add_library(panal_fmt STATIC cmake/fmt.cc)
  set(FMT_LIBRARIES panal_fmt)
endif()

# The web UI, as ui/build has bundled it.
file(GLOB_RECURSE ui_files CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/ui/built/*)
add_custom_command(OUTPUT ${CMAKE_BINARY_DIR}/gen/ui_files.cc
  COMMAND /usr/bin/python3 ${CMAKE_SOURCE_DIR}/cmake/embed_ui.py ${CMAKE_SOURCE_DIR}/ui/built ${CMAKE_BINARY_DIR}/gen/ui_files.cc
  DEPENDS ${ui_files} ${CMAKE_SOURCE_DIR}/cmake/embed_ui.py)
add_library(panal_ui_files STATIC ${CMAKE_BINARY_DIR}/gen/ui_files.cc)

panal_floor(base USES ${FMT_LIBRARIES} PkgConfig::YAML)
panal_floor(model USES panal_base panal_wire)
panal_floor(io USES panal_model panal_ui_files z)
panal_floor(compose USES panal_model)
panal_floor(filesync USES panal_io)
panal_floor(raft USES panal_io)
panal_floor(store USES panal_raft)
panal_floor(container USES panal_io)
panal_floor(image USES panal_io)
panal_floor(network USES panal_io)
panal_floor(dockerfile USES panal_container panal_image panal_network)
panal_floor(swarm USES panal_store panal_container panal_image panal_network ${TIME_ZONES})
panal_floor(engine USES panal_swarm panal_dockerfile z)
panal_floor(ca USES panal_swarm)
panal_floor(manager USES panal_ca)
panal_floor(agent USES panal_engine panal_manager)
panal_floor(node USES panal_agent)
panal_floor(doctor USES panal_node)
panal_library(apart "${apart}" panal_doctor ${RE2_LIBRARIES})
panal_floor(build USES panal_apart panal_filesync)
panal_floor(api USES panal_build z)
panal_floor(sys USES panal_raft panal_image panal_network panal_container panal_raft_shim PkgConfig::NGHTTP2 PkgConfig::SQLITE PkgConfig::MNL OpenSSL::SSL OpenSSL::Crypto z)
panal_floor(daemon USES panal_api panal_sys)
panal_floor(client USES panal_sys)
panal_floor(cli USES panal_client ${UNPACK_LIBRARIES})
panal_floor(lab USES panal_cli)
# What runs in the playground's images: a program without libraries, which the command line brings along.
add_executable(lab-greeter src/lab/image/greeter.c)
set_target_properties(lab-greeter PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/gen COMPILE_OPTIONS -Os LINK_OPTIONS "-fuse-ld=lld-19;-static;-s")
file(CONFIGURE OUTPUT gen/lab-greeter.cc CONTENT [[
asm(".section .rodata\n"
    ".global panal_greeter, panal_greeter_end\n"
    "panal_greeter: .incbin \"@CMAKE_BINARY_DIR@/gen/lab-greeter\"\n"
    "panal_greeter_end: .byte 0\n"
    ".previous\n");
]] @ONLY)
set_source_files_properties(${CMAKE_BINARY_DIR}/gen/lab-greeter.cc PROPERTIES OBJECT_DEPENDS ${CMAKE_BINARY_DIR}/gen/lab-greeter)
target_sources(panal_lab PRIVATE ${CMAKE_BINARY_DIR}/gen/lab-greeter.cc)
panal_floor(unpack USES panal_dockerfile ${UNPACK_LIBRARIES} PkgConfig::SECCOMP)
target_link_libraries(panal_cli PUBLIC panal_apart panal_compose panal_filesync)

function(panal_program name source)
  add_executable(${name} ${source})
  target_link_libraries(${name} PRIVATE ${ARGN})
endfunction()
panal_program(panald src/daemon/main.cc panal_daemon)
# Preloaded into conmon and crun under the name of the library that it stands in for.
if(NOT PANAL_SANITIZE)
  add_library(panal-slim MODULE src/slim/slim.c)
  set_target_properties(panal-slim PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin NO_SONAME ON LINK_DEPENDS ${CMAKE_SOURCE_DIR}/src/slim/slim.map)
  target_link_options(panal-slim PRIVATE -Wl,-soname,libsystemd.so.0 -Wl,--version-script=${CMAKE_SOURCE_DIR}/src/slim/slim.map)
  add_dependencies(panald panal-slim)
endif()
panal_program(panal-unpack src/unpack/main.cc panal_unpack)
if(NOT PANAL_SANITIZE)
  target_link_options(panal-unpack PRIVATE -static-libstdc++ -static-libgcc)  # as libarchive: quicker to load
endif()
if(EXISTS ${CMAKE_SOURCE_DIR}/src/cli/main.cc)
  panal_program(panal src/cli/main.cc panal_cli panal_lab)
  # Loading libraries took half of a short command's time.
  if(NOT PANAL_SANITIZE)
    target_link_options(panal PRIVATE -static-libstdc++ -static-libgcc)
  endif()
endif()

# The main job's program, for clang-tidy and for who changes it: its Dockerfile compiles it, too. Its libraries are a demonstration's, not the daemon's.
pkg_check_modules(VIPS IMPORTED_TARGET vips)
pkg_check_modules(HIREDIS IMPORTED_TARGET hiredis)
if(VIPS_FOUND AND HIREDIS_FOUND)
  file(GLOB pipeline_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/examples/image-pipeline/src/*.cc)
  add_executable(image-pipeline EXCLUDE_FROM_ALL ${pipeline_sources})
  target_link_libraries(image-pipeline PRIVATE PkgConfig::VIPS PkgConfig::HIREDIS)
endif()

# Unit tests: every src/**/*_test.cc and test/unit/*_test.cc in one program.
enable_testing()
file(GLOB_RECURSE unit_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/*_test.cc ${CMAKE_SOURCE_DIR}/test/unit/*_test.cc)
add_executable(unit EXCLUDE_FROM_ALL test/unit_main.cc test/sim/disk.cc ${unit_sources})
target_precompile_headers(unit REUSE_FROM pch)
set(together ${unit_sources})
list(FILTER together INCLUDE REGEX "/src/")
panal_batches(unit "${together}")
# base/check.h has a macro of the same name, and whichever comes last counts.
set_target_properties(unit PROPERTIES UNITY_BUILD_CODE_BEFORE_INCLUDE
  "#include \"base/check.h\"\n#include <doctest/doctest.h>\n#undef CHECK\n#define CHECK(...) DOCTEST_CHECK(__VA_ARGS__)")
target_include_directories(unit PRIVATE ${CMAKE_SOURCE_DIR}/test)
target_link_libraries(unit PRIVATE panal_compose panal_filesync panal_apart panal_sys panal_unpack)

# The simulator: the code of node/ on virtual time.
file(STRINGS ${CMAKE_SOURCE_DIR}/test/sim/sources.txt sim_sources REGEX "\\.cc$")
if(sim_sources)
  list(TRANSFORM sim_sources PREPEND ${CMAKE_SOURCE_DIR}/)
  add_executable(sim ${sim_sources})
  target_precompile_headers(sim REUSE_FROM pch)
  panal_batches(sim "${sim_sources}")
  target_include_directories(sim PRIVATE ${CMAKE_SOURCE_DIR}/test)
  target_link_libraries(sim PRIVATE panal_apart panal_sys)
endif()

# Simulated workers for bench/swarm.
file(GLOB agents CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/bench/agents/*.cc)
add_executable(swarm-agents EXCLUDE_FROM_ALL ${agents})
target_precompile_headers(swarm-agents REUSE_FROM pch)
target_link_libraries(swarm-agents PRIVATE panal_node panal_sys)

# Fuzz targets: bin/fuzz-NAME. Every floor they reach is instrumented, so PANAL_FUZZ goes with a sanitized tree.
if(PANAL_FUZZ)
  add_custom_target(fuzzers)
  file(STRINGS ${CMAKE_SOURCE_DIR}/test/fuzz/targets.txt fuzz_targets REGEX "^[a-z]")
  foreach(line ${fuzz_targets})
    string(REGEX MATCH "^([^ ]+) ([^ ]+)" line ${line})
    set(name fuzz-${CMAKE_MATCH_1})
    add_executable(${name} EXCLUDE_FROM_ALL test/fuzz/${CMAKE_MATCH_2})
    target_precompile_headers(${name} REUSE_FROM pch)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    target_link_libraries(${name} PRIVATE panal_compose panal_filesync panal_apart panal_sys panal_unpack)
    add_dependencies(fuzzers ${name})
  endforeach()
endif()
