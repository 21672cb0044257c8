package io.grapevine.starter.handlers;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.client.FanOut;
import io.grapevine.client.JobBuilder;
import io.grapevine.client.JobContext;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobInterceptor;
import io.grapevine.client.WorkException;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.schedule.Cron;
import io.grapevine.coordination.schedule.Interval;
import io.grapevine.coordination.schedule.Recurrence;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.coordination.tree.Child;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.FileEntry;
import io.grapevine.job.JobOptions;
import io.grapevine.job.OptionRules;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.TimeText;
import io.grapevine.starter.payloads.PathModule;
import io.grapevine.starter.payloads.PayloadValidator;
import io.grapevine.starter.payloads.Payloads;
import io.grapevine.starter.settings.DurationSetting;
import io.grapevine.starter.settings.JobProperties;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.work.DeclaredOptions;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.annotation.Annotation;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JavaType;

/**
 * Adapts a {@link JobHandler} method to a work handler. The bean is looked up for each job, so it
 * can depend on the peer without creating a dependency cycle.
 */
public final class MethodHandler implements WorkHandler {

  private static final Logger LOG = LoggerFactory.getLogger(MethodHandler.class);

  /** Maximum number of frames per cause in a stored stack trace, apart from the handler's own. */
  private static final int MAX_FRAMES = 12;

  /** Maximum number of causes to inspect, since a cause chain may be cyclic. */
  private static final int MAX_CAUSES = 100;

  private final BeanFactory beans;
  private final Payloads json;
  private final Supplier<List<JobInterceptor>> interceptors;
  private final JobOptions defaults;
  private final String beanName;
  private final Method method;
  private final WorkType type;
  private final int concurrency;
  private final @Nullable Recurrence recurrence;
  private final @Nullable JavaType payloadType;
  private final String payloadSchema;
  private final String resultSchema;
  private final @Nullable PayloadValidator validator;

  private MethodHandler(
      ConfigurableListableBeanFactory beans,
      String beanName,
      Class<?> beanType,
      Method method,
      JobHandler declared) {
    List<Type> payloads =
        Stream.of(method.getGenericParameterTypes())
            .filter(parameter -> !parameter.equals(JobContext.class))
            .map(parameter -> GenericTypeResolver.resolveType(parameter, beanType))
            .toList();
    this.beans = beans;
    this.interceptors =
        SingletonSupplier.of(
            () -> beans.getBeanProvider(JobInterceptor.class).orderedStream().toList());
    this.json = beans.getBean(Payloads.class);
    Duration backoff = duration(resolve(beans, declared.backoff()));
    this.defaults =
        JobOptions.builder()
            .maxAttempts(declared.maxAttempts() == 0 ? null : declared.maxAttempts())
            .backoff(backoff == null ? null : BackoffPolicy.of(backoff, null))
            .attemptTimeout(duration(resolve(beans, declared.attemptTimeout())))
            .build();
    int maxAttempts = beans.getBean(JobProperties.class).maxAttempts();
    require(
        declared.maxAttempts() <= maxAttempts,
        "its maxAttempts is above grapevine.jobs.max-attempts");
    require(
        !payloads.contains(WorkContext.class),
        "its context must be the JobContext of io.grapevine.client");
    this.beanName = beanName;
    this.method = method;
    this.type = new WorkType(declared.value());
    this.concurrency = declared.concurrency();
    this.recurrence = recurrence(beans, declared);
    require(
        (method.getModifiers() & (Modifier.PRIVATE | Modifier.STATIC | Modifier.FINAL)) == 0,
        "it must not be private, static or final, since no proxy could intercept it");
    require(
        Stream.of(method.getParameterTypes())
            .noneMatch(it -> it.getName().equals("kotlin.coroutines.Continuation")),
        "it must not be a suspend function. Use runBlocking in a regular function");
    require(payloads.size() <= 1, "it may take one payload and a JobContext, and nothing else");
    require(
        recurrence == null || payloads.isEmpty(),
        "it has a schedule, so it must not take a payload");
    require(
        recurrence == null || Schedule.isName(type.name()), "its name is too long for a schedule");
    requireSynchronous(method, beanType);
    Stream.of(method.getParameterTypes()).forEach(PathModule::requireNoStream);
    PathModule.requireNoStream(method.getReturnType());
    this.payloadType = payloads.isEmpty() ? null : json.json().constructType(payloads.getFirst());
    this.payloadSchema =
        payloadType == null
            ? "{}"
            : json.schemas().of(payloadType, payloadAnnotations()).toString();
    this.resultSchema =
        resultSchemaOf(GenericTypeResolver.resolveType(method.getGenericReturnType(), beanType));
    this.validator =
        payloadType != null
                && ClassUtils.isPresent("jakarta.validation.Validator", getClass().getClassLoader())
            ? PayloadValidator.of(beans, beanType, method, payloadType, payloadAnnotations())
            : null;
  }

  private Annotation[] payloadAnnotations() {
    return Stream.of(new AnnotatedMethod(method).getMethodParameters())
        .filter(it -> it.getParameterType() != JobContext.class)
        .flatMap(it -> Stream.of(it.getParameterAnnotations()))
        .toArray(Annotation[]::new);
  }

  /**
   * Returns the result's schema. It is empty for a fan-out, whose result depends on the children.
   */
  private String resultSchemaOf(Type returned) {
    JavaType result = json.json().constructType(returned);
    boolean isValue =
        Stream.of(void.class, Void.class, FanOut.class, WorkResult.class)
            .noneMatch(result::hasRawClass);
    return isValue ? json.schemas().of(result).toString() : "{}";
  }

  /**
   * Finds the annotated methods of all beans, without creating any bean.
   *
   * @throws StartupException if one of them cannot be a handler
   */
  public static List<MethodHandler> findAll(ConfigurableListableBeanFactory beans) {
    List<MethodHandler> handlers = new ArrayList<>();
    for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
      Class<?> type =
          ScopedProxyUtils.isScopedTarget(name)
              ? null
              : AutoProxyUtils.determineTargetClass(beans, name);
      if (type == null || !AnnotationUtils.isCandidateClass(type, JobHandler.class)) {
        continue;
      }
      MethodIntrospector.MetadataLookup<JobHandler> annotation =
          method -> AnnotatedElementUtils.findMergedAnnotation(method, JobHandler.class);
      for (var found : MethodIntrospector.selectMethods(type, annotation).entrySet()) {
        try {
          handlers.add(new MethodHandler(beans, name, type, found.getKey(), found.getValue()));
        } catch (IllegalArgumentException | DateTimeException wrong) {
          throw new StartupException(
              "%s cannot be a @JobHandler: %s"
                  .formatted(nameOf(found.getKey()), wrong.getMessage()),
              wrong);
        }
      }
    }
    return handlers;
  }

  /**
   * Rejects asynchronous methods. A job finishes when its method returns, so any later failure
   * would go unnoticed.
   */
  private static void requireSynchronous(Method method, Class<?> beanType) {
    require(
        !AnnotatedElementUtils.hasAnnotation(method, Async.class)
            && !AnnotatedElementUtils.hasAnnotation(beanType, Async.class),
        "it must not be @Async, since a job already runs in the background");
    require(
        !isDeferred(GenericTypeResolver.resolveReturnType(method, beanType)),
        "it must return its result, not a future or a publisher. Wait for the result inside the"
            + " method");
  }

  private static boolean isDeferred(Class<?> type) {
    return Stream.of(Future.class, CompletionStage.class, Flow.Publisher.class, Callable.class)
            .anyMatch(it -> it.isAssignableFrom(type))
        || type.getName().startsWith("org.springframework.web.context.request.async.")
        || ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null;
  }

  private static String resolve(ConfigurableListableBeanFactory beans, String text) {
    return requireNonNullElse(beans.resolveEmbeddedValue(text), "");
  }

  private static @Nullable Recurrence recurrence(
      ConfigurableListableBeanFactory beans, JobHandler declared) {
    String cron = resolve(beans, declared.cron());
    String zone = resolve(beans, declared.zone());
    String every = resolve(beans, declared.every());
    if (isOff(every)) {
      return isOff(cron) ? null : cron(cron, zone);
    }
    require(isOff(cron) && zone.isEmpty(), "it has every, so it must not have cron or zone");
    return new Interval(requireNonNull(duration(every)));
  }

  private static boolean isOff(String schedule) {
    return schedule.isEmpty() || schedule.equals(Scheduled.CRON_DISABLED);
  }

  private static Cron cron(String expression, String zone) {
    try {
      return new Cron(expression, zone.isEmpty() ? ZoneId.systemDefault() : TimeText.zone(zone));
    } catch (IllegalArgumentException wrong) {
      throw new IllegalArgumentException(
          "its cron expression '%s' is invalid: %s".formatted(expression, wrong.getMessage()),
          wrong);
    }
  }

  private static void require(boolean condition, String reason) {
    if (!condition) {
      throw new IllegalArgumentException(reason);
    }
  }

  private static @Nullable Duration duration(String text) {
    require(!text.matches("\\d+"), "the duration " + text + " needs a unit, as in 30s");
    return text.isEmpty() ? null : DurationSetting.parse(text);
  }

  public Optional<Recurrence> schedule() {
    return Optional.ofNullable(recurrence);
  }

  /** The type of the method's payload; null if it takes none. */
  @Nullable JavaType payloadType() {
    return payloadType;
  }

  @Override
  public DeclaredOptions options() {
    return new DeclaredOptions(defaults, List.of());
  }

  @Override
  public boolean enforcesSchema() {
    return false;
  }

  @Override
  public WorkType type() {
    return type;
  }

  @Override
  public String payloadSchema() {
    return payloadSchema;
  }

  @Override
  public String resultSchema() {
    return resultSchema;
  }

  /** Returns the summary and description from Swagger's optional {@code @Operation} annotation. */
  @Override
  public String description() {
    var operation =
        MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY)
            .get("io.swagger.v3.oas.annotations.Operation");
    return Stream.of("summary", "description")
        .flatMap(it -> operation.getValue(it, String.class).stream())
        .collect(Collectors.joining(" "))
        .strip();
  }

  @Override
  public int concurrency() {
    return concurrency;
  }

  @Override
  public WorkResult run(WorkContext job) {
    // With a class-reloading tool, the handler's class loader differs from Grapevine's. The runner
    // restores the previous loader.
    Thread.currentThread().setContextClassLoader(method.getDeclaringClass().getClassLoader());
    MDC.put("jobId", job.attempt().job().toString());
    MDC.put("jobType", type.name());
    try {
      Object returned = intercept(new ClientViews.Context(type.name(), job), interceptors.get());
      // Clear any interrupt that the method ignored, so that it cannot break reading the result.
      Thread.interrupted();
      return returned instanceof FanOut list ? listOf(list) : resultOf(returned);
    } catch (InvocationTargetException thrown) {
      throw failure(requireNonNullElse(thrown.getCause(), thrown), job);
    } catch (Exception failed) {
      throw failure(failed, job);
    } finally {
      MDC.clear();
    }
  }

  private @Nullable Object intercept(ClientViews.Context job, List<JobInterceptor> chain)
      throws Exception {
    try {
      return chain.isEmpty()
          ? invoke(job)
          : chain.getFirst().aroundRun(job, () -> intercept(job, chain.subList(1, chain.size())));
    } catch (InvocationTargetException thrown) {
      throw thrown.getCause() instanceof Exception own ? own : thrown;
    }
  }

  private @Nullable Object invoke(ClientViews.Context context)
      throws InvocationTargetException, IllegalAccessException {
    Object bean = beans.getBean(beanName);
    Method invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
    ReflectionUtils.makeAccessible(invocable);
    return invocable.invoke(bean, argumentsFor(bean, context));
  }

  /**
   * Builds the method's arguments. An invalid payload is a retryable failure, since another release
   * may accept it.
   */
  private @Nullable Object[] argumentsFor(Object bean, ClientViews.Context context) {
    try {
      WorkContext job = context.job();
      Object payload =
          payloadType == null
              ? null
              : json.read(job.payload(), payloadType, files -> layOut(files, job));
      @Nullable Object[] arguments =
          Stream.of(method.getParameterTypes())
              .map(it -> it == JobContext.class ? context : payload)
              .toArray();
      if (validator != null) {
        validator.check(payload, bean, arguments);
      }
      return arguments;
    } catch (IllegalArgumentException rejected) {
      throw new WorkFailedException(
              Failure.transientFailure(
                  FailureCode.INPUT_REJECTED, String.valueOf(rejected.getMessage())))
          .causedBy(rejected);
    }
  }

  private static List<Path> layOut(List<FileEntry> files, WorkContext job) {
    try {
      return job.workspace().layOut(files);
    } catch (IOException failed) {
      throw WorkFailedException.unsavedPayload(failed);
    }
  }

  private WorkResult listOf(FanOut list) {
    List<Child> children = new ArrayList<>();
    list.children().forEach(child -> children.add(childOf(child, false, null)));
    if (list.lastStep() != null) {
      if (list.resultsIn() != null) {
        requireMember(((PeerJobBuilder) list.lastStep()).payloadClass(), list.resultsIn());
      }
      children.add(childOf(list.lastStep(), true, list.resultsIn()));
    }
    return new WorkResult(ChildList.of(children));
  }

  /** The last step would ignore results in an unknown member. A map may have any member. */
  private void requireMember(Class<?> payload, String member) {
    List<String> known =
        json.schemas().members(json.json().constructType(payload)).stream()
            .map(BeanProperty::getName)
            .toList();
    if (!known.isEmpty() && !known.contains(member)) {
      throw WorkException.permanent(
          "The last step's %s has no JSON member %s for the results. Use one of %s, or add that member."
              .formatted(payload.getSimpleName(), member, known));
    }
  }

  private static Child childOf(JobBuilder job, boolean isLast, @Nullable String resultsIn) {
    JobRequest request = ((PeerJobBuilder) job).asChild();
    if (!OptionRules.mayBeListed(request.options())
        || request.idempotencyKey() != null
        || request.isBatch()) {
      throw WorkException.permanent(
          "A child of type %s may set only requirements, timing options and attempt options."
              .formatted(request.type()));
    }
    return new Child(request.type(), request.payload(), request.options(), isLast, resultsIn);
  }

  private WorkResult resultOf(@Nullable Object returned) {
    if (returned != null && isDeferred(returned.getClass())) {
      throw WorkException.permanent(
          "The handler returned a future or a publisher. It must wait for its work to finish and"
              + " return the result.");
    }
    try {
      return returned instanceof WorkResult asItIs
          ? asItIs
          : new WorkResult(json.writeResult(returned));
    } catch (JacksonException unwritable) {
      // Fail permanently: the work is already done and must not be repeated.
      throw WorkException.permanent(
              "The handler's result cannot be written as JSON: " + unwritable.getOriginalMessage())
          .causedBy(unwritable);
    } catch (IllegalArgumentException unreadable) {
      throw WorkException.permanent(String.valueOf(unreadable.getMessage()));
    }
  }

  private RuntimeException failure(Throwable thrown, WorkContext job) {
    // Search the cause chain, because futures and many libraries wrap exceptions.
    Throwable verdict =
        Stream.iterate(thrown, Objects::nonNull, Throwable::getCause)
            .limit(MAX_CAUSES)
            .filter(WorkException.class::isInstance)
            .findFirst()
            .orElse(thrown);
    Failure failure =
        switch (verdict) {
          case WorkException it ->
              new Failure(
                  it.kind() == WorkException.Kind.THROTTLED
                      ? FailureCode.THROTTLED
                      : FailureCode.WORK_FAILED,
                  String.valueOf(it.getMessage()),
                  it.kind() != WorkException.Kind.PERMANENT,
                  it.pause());
          case WorkFailedException it -> it.failure();
          default -> Failure.transientFailure(FailureCode.WORK_FAILED, thrown.toString());
        };
    if (failure.code().isLimit() || job.isCancelled()) {
      return new WorkFailedException(failure);
    }
    LOG.warn("Attempt {} of type {} failed", job.attempt(), type, thrown);
    return new WorkFailedException(failure.with(stackTrace(thrown)));
  }

  /**
   * Formats a stack trace, keeping the first frames of each cause and all frames in the handler's
   * package.
   */
  private String stackTrace(Throwable thrown) {
    StringWriter text = new StringWriter();
    thrown.printStackTrace(new PrintWriter(text));
    List<String> kept = new ArrayList<>();
    int depth = 0;
    for (String line : text.toString().lines().toList()) {
      depth = line.stripLeading().startsWith("at ") ? depth + 1 : 0;
      String shown =
          depth <= MAX_FRAMES || line.contains(method.getDeclaringClass().getPackageName())
              ? line
              : "\t...";
      if (kept.isEmpty() || !kept.getLast().equals(shown)) {
        kept.add(shown);
      }
    }
    return String.join("\n", kept);
  }

  private static String nameOf(Method method) {
    return method.getDeclaringClass().getName() + "." + method.getName();
  }

  @Override
  public String toString() {
    return nameOf(method);
  }
}
