package io.varve.client.serialization;

import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.AccessorNamingStrategy;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.DefaultAccessorNamingStrategy;

/**
 * Derives property names from getters and setters as stored events have them: any character may
 * follow the prefix, and all leading capitals become lower case, so {@code getURL} is {@code url}.
 */
final class AccessorNames extends AccessorNamingStrategy.Provider {
  private static final long serialVersionUID = 1L;

  private static final AccessorNamingStrategy.Provider STANDARD =
      new DefaultAccessorNamingStrategy.Provider().withFirstCharAcceptance(true, true);

  @Override
  public AccessorNamingStrategy forPOJO(MapperConfig<?> config, AnnotatedClass type) {
    return new LowerCased(STANDARD.forPOJO(config, type));
  }

  @Override
  public AccessorNamingStrategy forBuilder(
      MapperConfig<?> config, AnnotatedClass builder, BeanDescription built) {
    return new LowerCased(STANDARD.forBuilder(config, builder, built));
  }

  @Override
  public AccessorNamingStrategy forRecord(MapperConfig<?> config, AnnotatedClass type) {
    return new LowerCased(STANDARD.forRecord(config, type));
  }

  private static final class LowerCased extends AccessorNamingStrategy {
    private final AccessorNamingStrategy standard;

    LowerCased(AccessorNamingStrategy standard) {
      this.standard = standard;
    }

    @Override
    public @Nullable String findNameForIsGetter(AnnotatedMethod method, String name) {
      return lowerCased(standard.findNameForIsGetter(method, name));
    }

    @Override
    public @Nullable String findNameForRegularGetter(AnnotatedMethod method, String name) {
      String property = standard.findNameForRegularGetter(method, name);
      boolean isRecordComponent = name.equals(property);
      return isRecordComponent ? name : lowerCased(property);
    }

    @Override
    public @Nullable String findNameForMutator(AnnotatedMethod method, String name) {
      return lowerCased(standard.findNameForMutator(method, name));
    }

    @Override
    public String modifyFieldName(AnnotatedField field, String name) {
      return name;
    }

    private static @Nullable String lowerCased(@Nullable String name) {
      if (name == null) {
        return null;
      }
      char[] letters = name.toCharArray();
      for (int i = 0; i < letters.length && Character.isUpperCase(letters[i]); i++) {
        letters[i] = Character.toLowerCase(letters[i]);
      }
      return new String(letters);
    }
  }
}
