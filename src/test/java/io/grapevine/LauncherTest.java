package io.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class LauncherTest {
  @Test
  void launcherIsCompiledForJava8() throws IOException {
    try (InputStream file = getClass().getResourceAsStream("Launcher.class")) {
      byte[] launcher = Objects.requireNonNull(file).readAllBytes();

      assertThat(ClassFile.of().parse(launcher).majorVersion()).isEqualTo(ClassFile.JAVA_8_VERSION);
    }
  }
}
