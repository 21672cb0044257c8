package io.grapevine.starter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.client.JobHandler;
import io.grapevine.coordination.Cron;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Schedule;
import io.grapevine.coordination.ScheduleService;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Content;
import io.grapevine.job.JobOptions;
import io.grapevine.job.WorkType;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.work.JobContext;
import io.grapevine.work.WorkException;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ReflectionUtils;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.json.JsonMapper;

/**
 * The work type of a {@link JobHandler} method. The bean is looked up for each job, so it may
 * depend on the peer, which depends on its handlers.
 */
final class MethodHandler implements WorkHandler {

  private final BeanFactory beans;
  private final String beanName;
  private final Method method;
  private final WorkType type;
  private final int concurrency;
  private final @Nullable Cron cron;
  private final @Nullable JavaType payloadType;
  private final String payloadSchema;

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
    this.beanName = beanName;
    this.method = method;
    this.type = new WorkType(declared.value());
    this.concurrency = declared.concurrency();
    this.cron = cron(resolve(beans, declared.cron()), resolve(beans, declared.zone()));
    require(
        (method.getModifiers() & (Modifier.PRIVATE | Modifier.STATIC | Modifier.FINAL)) == 0,
        "it must not be private, static or final, since no proxy could intercept it");
    require(payloads.size() <= 1, "it may take one payload and a JobContext, and nothing else");
    require(cron == null || payloads.isEmpty(), "it has a cron expression, so it gets no payload");
    require(cron == null || Schedule.isName(type.name()), "its name is too long for a schedule");
    require(
        !Future.class.isAssignableFrom(method.getReturnType())
            && !CompletionStage.class.isAssignableFrom(method.getReturnType()),
        "it must return its result, and not a future");
    this.payloadType =
        payloads.isEmpty() ? null : JsonMapper.shared().constructType(payloads.getFirst());
    this.payloadSchema = payloads.isEmpty() ? "{}" : PayloadSchemas.of(payloads.getFirst());
  }

  /**
   * Finds the annotated methods of all beans, without creating any bean.
   *
   * @throws StartupException if one of them cannot be a handler
   */
  static List<MethodHandler> findAll(ConfigurableListableBeanFactory beans) {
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

  private static String resolve(ConfigurableListableBeanFactory beans, String text) {
    return requireNonNullElse(beans.resolveEmbeddedValue(text), "");
  }

  private static @Nullable Cron cron(String expression, String zone) {
    try {
      return expression.isEmpty()
          ? null
          : new Cron(expression, zone.isEmpty() ? ZoneId.systemDefault() : ZoneId.of(zone));
    } catch (IllegalArgumentException wrong) {
      throw new IllegalArgumentException(
          "its cron expression '%s' is wrong: %s".formatted(expression, wrong.getMessage()), wrong);
    }
  }

  private static void require(boolean condition, String reason) {
    if (!condition) {
      throw new IllegalArgumentException(reason);
    }
  }

  /**
   * Stores the schedule of this method under the name of its work type. If the method has lost its
   * cron expression, this deletes the schedule.
   */
  void declareSchedule(ScheduleService schedules, String client) {
    String name = type.name();
    if (cron == null) {
      schedules.find(new Schedule.Id(name, client)).ifPresent(old -> schedules.delete(old.id()));
      return;
    }
    Content nothing = Content.of(Content.JSON, "null".getBytes(UTF_8));
    JobRequest job = new JobRequest(type, nothing, JobOptions.DEFAULTS, client, null);
    switch (schedules.put(name, cron, job, Schedule.Origin.CLIENT, null)) {
      case ScheduleService.Stored _ -> {}

      case ScheduleService.Refused(Submission reason) ->
          throw new StartupException("The schedule of %s was refused: %s".formatted(this, reason));
    }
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
  public int concurrency() {
    return concurrency;
  }

  @Override
  public WorkResult run(JobContext job) throws InterruptedException {
    // With a tool that reloads classes, this is not the loader of Grapevine's. The runner resets
    // it.
    Thread.currentThread().setContextClassLoader(method.getDeclaringClass().getClassLoader());
    Object bean = beans.getBean(beanName);
    Method invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
    ReflectionUtils.makeAccessible(invocable);
    Object[] arguments =
        Stream.of(method.getParameterTypes())
            .map(parameter -> parameter == JobContext.class ? job : payload(job))
            .toArray();
    try {
      Object result = invocable.invoke(bean, arguments);
      return result instanceof WorkResult asItIs ? asItIs : WorkResult.json(result);
    } catch (InvocationTargetException thrown) {
      switch (requireNonNullElse(thrown.getCause(), thrown)) {
        case RuntimeException unchecked -> throw unchecked;
        case Error error -> throw error;
        case InterruptedException stopped -> throw stopped;
        case Throwable checked ->
            throw WorkException.retryable(checked.toString()).causedBy(checked);
      }
    } catch (IllegalAccessException hidden) {
      throw new IllegalStateException(this + " cannot be called", hidden);
    }
  }

  private @Nullable Object payload(JobContext job) {
    try {
      return JsonMapper.shared().readValue(job.payload().bytes().stream(), payloadType);
    } catch (JacksonException unfit) {
      throw WorkException.badInput("the payload does not fit: " + unfit.getOriginalMessage());
    }
  }

  private static String nameOf(Method method) {
    return method.getDeclaringClass().getName() + "." + method.getName();
  }

  @Override
  public String toString() {
    return nameOf(method);
  }
}
