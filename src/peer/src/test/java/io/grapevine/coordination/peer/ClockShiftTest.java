package io.grapevine.coordination.peer;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The samples are built by reflection, so a new time in any record is noticed here. */
class ClockShiftTest {
  private static final Duration NIGHT = Duration.ofHours(8);
  private static final ClockShift SHIFT = new ClockShift(NIGHT);

  /** Only the store reads the runAt of a job, and nothing reads the times in the other two. */
  private static final Set<Class<?>> UNSHIFTED =
      Set.of(JobSpec.class, SchedulerEffect.EntryDropped.class, SchedulerEvent.ReadFailed.class);

  static Stream<Class<?>> entries() {
    return recordsWithTimes(JobEvent.class);
  }

  @ParameterizedTest
  @MethodSource("entries")
  void everyTimeThatEntersTheSchedulerIsShifted(Class<?> entry) {
    assertThat(new Samples(entry, START).all(SchedulerEvent.class).stream().map(SHIFT::apply))
        .isNotEmpty()
        .isEqualTo(new Samples(entry, START.plus(NIGHT)).all(SchedulerEvent.class));
  }

  @ParameterizedTest
  @MethodSource("entries")
  void everyTimeThatLeavesTheSchedulerIsShifted(Class<?> entry) {
    assertThat(SHIFT.apply(new Samples(entry, START).all(SchedulerEffect.class)))
        .hasAtLeastOneElementOfType(SchedulerEffect.Claim.class)
        .isEqualTo(new Samples(entry, START.plus(NIGHT)).all(SchedulerEffect.class));
  }

  @Test
  void minimumAndMaximumInstantsAreNotShifted() {
    List<SchedulerEffect> effects =
        List.of(
            new SchedulerEffect.Notify(new JobEvent.Deferred(job(1), Instant.MIN, Instant.MAX)));

    assertThat(SHIFT.apply(effects)).isEqualTo(effects);
  }

  private static Stream<Class<?>> recordsWithTimes(Class<?> type) {
    if (type.isSealed()) {
      return Stream.of(type.getPermittedSubclasses()).flatMap(ClockShiftTest::recordsWithTimes);
    }
    return type.isRecord()
            && !UNSHIFTED.contains(type)
            && Stream.of(type.getRecordComponents()).anyMatch(it -> hasTime(it.getGenericType()))
        ? Stream.of(type)
        : Stream.empty();
  }

  private static boolean hasTime(Type type) {
    return type instanceof ParameterizedType generic
        ? Stream.of(generic.getActualTypeArguments()).anyMatch(ClockShiftTest::hasTime)
        : type.equals(Instant.class) || recordsWithTimes((Class<?>) type).findAny().isPresent();
  }

  /** Builds records in which all times and numbers differ, and objects without times are null. */
  private static final class Samples {
    private final Class<?> entry;
    private final Instant start;
    private int count;

    Samples(Class<?> entry, Instant start) {
      this.entry = entry;
      this.start = start;
    }

    <T> List<T> all(Class<T> family) {
      return recordsWithTimes(family).map(this::build).map(family::cast).toList();
    }

    private Object build(Class<?> type) {
      List<RecordComponent> parts = List.of(type.getRecordComponents());
      try {
        return type.getDeclaredConstructor(
                parts.stream().map(RecordComponent::getType).toArray(Class<?>[]::new))
            .newInstance(parts.stream().map(it -> value(it.getGenericType())).toArray());
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException(e);
      }
    }

    private @Nullable Object value(Type type) {
      if (type instanceof ParameterizedType generic && hasTime(type)) {
        Object element = value(List.of(generic.getActualTypeArguments()).getLast());
        return generic.getRawType().equals(Map.class)
            ? Collections.singletonMap(job(1), element)
            : Collections.singletonList(element);
      }
      return switch (type.getTypeName()) {
        case "java.time.Instant" -> start.plusSeconds(count++);
        case "int", "long" -> count++;
        case "boolean" -> true;
        default ->
            hasTime(type) ? build(type.equals(JobEvent.class) ? entry : (Class<?>) type) : null;
      };
    }
  }
}
