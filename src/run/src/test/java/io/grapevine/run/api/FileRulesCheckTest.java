package io.grapevine.run.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.rest.RestTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Import;

@Import(RunSlice.class)
@Tag("slow")
class FileRulesCheckTest extends RestTest {
  @Test
  void checkNamesTheOutermostPathsThatStay() throws Exception {
    String body =
        """
        {"paths": ["a.py", "b.pyc", "a/b.pyc", "a/.env.local", ".git/config", "pom.xml", "target/",
                   "env/lib/x.py", "env/pyvenv.cfg", "empty/"],
         "ignoreFiles": {"": "*.py[cod]\\n!.env*", "a": "!b.pyc"}}\
        """;

    assertThat(json(post(FileRulesController.PATH, body)).path("leftOut"))
        .isEqualTo(
            JSON.readTree(
                """
                {".git": "a repository", "a/.env.local": "a secret", "env": "a cache",
                 "b.pyc": "in .grapevineignore", "target": "a cache"}\
                """));
  }

  @Test
  void checkRefusesAPathThatIsNotRelative() throws Exception {
    assertThat(post(FileRulesController.PATH, "{\"paths\":[\"/a\"]}").statusCode()).isEqualTo(400);
  }
}
