"""The Dockerfile language as today's clients have it built: over BuildKit's protocol some instructions mean more than by the classic route."""

import os

from builder.test_buildkit import BuildKitCase


class DockerfileTest(BuildKitCase):
    def built(self, dockerfile, files=None, *options):
        """What /out holds after a build."""
        app = self.folder({"Dockerfile": dockerfile, **(files or {})})
        self.build("-t", "built", *options, app).check()
        return self.docker("run", "--rm", "--network", "none", "built", "cat", "/out").check().lines

    def test_copy(self):
        lines = self.built("""FROM alpine
COPY nothing* /none/
WORKDIR /app
ENV HERE=""
COPY a b /app
COPY c $HERE
COPY one two /merged
COPY --chmod=770 a /made/for/a
COPY a nothing* /x/
COPY <<EOT /text
\\.php$ 'a'
EOT
RUN ls /app /merged /x | xargs > /out && stat -c %a /made /made/for >> /out && cat /text >> /out
""", {"a": "1", "b": "2", "c": "3", "one/1": "1", "two/2": "2"})
        self.assertEqual(lines, ["/app: a b c /merged: 1 2 /x: a", "770", "770", ".php$ 'a'"])

    def test_a_mode_from_an_argument_is_part_of_the_cache_key(self):
        dockerfile = "FROM alpine\nARG MODE\nCOPY --chmod=$MODE a /a\nRUN stat -c %a /a > /out\n"
        for mode in ("644", "755"):
            self.assertEqual(self.built(dockerfile, {"a": "1"}, "--build-arg", f"MODE={mode}"), [mode])

    def test_arguments_and_mounts(self):
        lines = self.built("""ARG WHERE=/c
FROM alpine AS base
ENV A=env B=env
ARG A=arg
ARG TARGETSTAGE
RUN mkdir /part && echo part > /part/file
FROM base AS last
ARG WHERE
RUN --mount=type=cache,id=dockerfile-test,target=/c mkdir -p /c/in && echo kept > /c/in/file
RUN --mount=type=cache,id=dockerfile-test,source=in,target=$WHERE cat /c/file > /out
RUN --mount=from=base,source=part,target=/p cat /p/file >> /out
RUN cat << EOT >> /out; hostname >> /out
$A $B $TARGETSTAGE $HTTP_PROXY $http_proxy $((1 << 2))
EOT
""", None, "--build-arg", "http_proxy=none:1")
        self.assertEqual(lines, ["kept", "part", "arg env last none:1 none:1 4", "buildkitsandbox"])

    def test_onbuild_names_a_stage_of_who_builds_on_it(self):
        app = self.folder({"Dockerfile": "FROM alpine\nONBUILD COPY --from=input /given /given\nONBUILD RUN <<EOT\ncat /given > /out\necho more >> /out\nEOT\n"})
        self.build("-t", "parent", app).check()
        self.assertEqual(self.built("FROM alpine AS input\nRUN echo given > /given\nFROM parent\n"), ["given", "more"])

    def test_what_is_refused_before_anything_is_built(self):
        for text, said in {
            "FROM alpine AS a\nCOPY --from=later /x /\nFROM alpine AS later\nFROM a\n": 'cannot copy from stage "later", it needs to be defined before current stage "a"',
            "FROM alpine\nCOPY --from=7 /x /\n": "invalid stage index 7",
            "FROM --platform=$BULIDPLATFORM alpine\n": "empty platform value from expression $BULIDPLATFORM (did you mean BUILDPLATFORM?)",
            "FROM alpine\nRUN --mont=target=/x true\n": "unknown flag: --mont (did you mean mount?)",
            'FROM alpine\nCMD ["a", 1]\n': "arrays must be comprised of strings only",
            "ARG A=1\n": "dockerfile contains no stages to build",
        }.items():
            with self.subTest(text):
                self.assertFails(self.build(self.folder({"Dockerfile": text})), said)
        app = self.folder({"Dockerfile": "FROM alpine AS build\n"})
        self.assertFails(self.build("--target", "bulid", app), 'target stage "bulid" could not be found (did you mean build?)')
        self.assertEqual(os.listdir(app), ["Dockerfile"])


class CheckTest(BuildKitCase):
    def test_rules_that_the_text_alone_tells(self):
        app = self.folder({"Dockerfile": "FROM scratch AS a\nEXPOSE 80/TCP 1:2\n# check=skip=SecretsUsedInArgOrEnv\nENV token=x\nFROM scratch AS a\nCOPY $no /\n"})
        result = self.docker("build", "--check", app)
        for rule in ("ExposeProtoCasing", "ExposeInvalidFormat", "DuplicateStageName", "UndefinedVar"):
            self.assertIn(rule, result.out + result.err)
        self.assertNotIn("WARNING: SecretsUsed", result.out + result.err)
