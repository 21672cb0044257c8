package io.grapevine.cli.service;

import static io.grapevine.cli.service.Xml.element;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.util.stream.Collectors.joining;

import io.grapevine.cli.client.Terminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * A task of Windows that starts the peer when the user signs in.
 *
 * <p>A task can neither set variables nor write a log. So the peer is always a plain process, and
 * the task only runs {@code grapevine start --background}. {@code conhost --headless} gives that
 * command a console without a window. The task is defined in XML, since {@code schtasks /SC
 * ONLOGON} means the sign-in of any user, and needs an administrator.
 *
 * @param process starts the peer now
 * @see <a
 *     href="https://learn.microsoft.com/windows/win32/taskschd/task-scheduler-schema">Schema</a>
 */
record ScheduledTask(Launch launch, Terminal terminal, Programs programs, ServiceManager process)
    implements ServiceManager {
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  /** The scheduler replaces {@code %NAME%} with the value of that variable. */
  private static final Pattern UNFIT = Pattern.compile("\\p{Cc}|%.+%");

  @Override
  public String id() {
    return "task";
  }

  @Override
  public boolean isAvailable() {
    return launch.hasNoPathWith(UNFIT, terminal);
  }

  @Override
  public String start() throws IOException {
    Path file = launch.log().resolveSibling("task.xml");
    Files.writeString(file, BYTE_ORDER_MARK + text(), UTF_16LE);
    try {
      programs.require("schtasks", "/Create", "/F", "/TN", name(), "/XML", file.toString());
    } finally {
      Files.delete(file);
    }
    process.start();
    return PeerService.runs("whenever you are signed in");
  }

  /** The default priority, 7, would put the peer and its runs below normal programs. */
  private String text() {
    // No word has a quotation mark or ends with a backslash: they are names of files and options.
    String words =
        launch.command("start", "--background").stream()
            .map(word -> word.contains(" ") ? '"' + word + '"' : word)
            .collect(joining(" "));
    return """
    <?xml version="1.0" encoding="UTF-16"?>
    <Task version="1.2" xmlns="http://schemas.microsoft.com/windows/2004/02/mit/task">
      <RegistrationInfo>
        <Description>Starts the Grapevine peer. To delete this task: grapevine stop</Description>
      </RegistrationInfo>
      <Triggers><LogonTrigger><Enabled>true</Enabled>%s</LogonTrigger></Triggers>
      <Principals>
        <Principal id="User">
          %<s<LogonType>InteractiveToken</LogonType><RunLevel>LeastPrivilege</RunLevel>
        </Principal>
      </Principals>
      <Settings>
        <DisallowStartIfOnBatteries>false</DisallowStartIfOnBatteries>
        <StopIfGoingOnBatteries>false</StopIfGoingOnBatteries>
        <ExecutionTimeLimit>PT0S</ExecutionTimeLimit>
        <Priority>5</Priority>
      </Settings>
      <Actions Context="User">
        <Exec><Command>%%SystemRoot%%\\System32\\conhost.exe</Command>%s%s</Exec>
      </Actions>
    </Task>
    """
        .formatted(
            element("UserId", account()),
            element("Arguments", "--headless " + words),
            element("WorkingDirectory", launch.folder()));
  }

  /** A session of OpenSSH names the workgroup in place of the machine. */
  private String account() {
    return terminal
        .variable("USERDOMAIN")
        .filter(domain -> !domain.equals("WORKGROUP"))
        .or(() -> terminal.variable("COMPUTERNAME"))
        .map(domain -> domain + "\\" + user())
        .orElse(user());
  }

  private String user() {
    return terminal.variable("USERNAME").orElse(System.getProperty("user.name"));
  }

  /** All users of a machine share the names of tasks. */
  private String name() {
    return launch.name() + "-" + user();
  }

  @Override
  public boolean hasEnded() {
    return process.hasEnded();
  }

  @Override
  public void remove() {
    programs.run("schtasks", "/Delete", "/F", "/TN", name());
  }
}
