using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json.Nodes;
using Mesh.Chat.Thoughts;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Ensemble;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.TokenLoop;
using Mesh.Grammar.Machine;
using Mesh.Pools;
using Mesh.Serving.Answers;

namespace Mesh.Serving.Tests.Answers;

public sealed class AnswerPlanTests
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly Type[] ReadOnlyContainers =
    [
        typeof(ImmutableArray<>), typeof(IReadOnlyList<>), typeof(IReadOnlyDictionary<,>), typeof(ILookup<,>), typeof(Nullable<>),
        typeof(ReadOnlyMemory<>),
    ];

    /// <summary>Values of other libraries that are complete before a plan is made, though their types cannot show it. Bytes are the UTF-8 of stop strings and the like.</summary>
    /// <remarks>An image's file and a prediction only remember what they have derived from their content.</remarks>
    private static readonly Type[] Finished =
        [typeof(byte[]), typeof(ImageFile), typeof(Mesh.Chat.Prediction), typeof(JsonObject), typeof(Rule), typeof(MarkTokens), typeof(EnsembleSettings)];

    [Fact]
    public void Nothing_that_a_plan_holds_can_be_written_to() => Assert.Empty(WritableIn(typeof(AnswerPlan), nameof(AnswerPlan), []));

    [Fact]
    public void A_plan_has_no_setter() => Assert.DoesNotContain(typeof(AnswerPlan).GetProperties(Own), property => property.CanWrite);

    [Theory]
    [InlineData(typeof(ModelLease)), InlineData(typeof(SharedReaders)), InlineData(typeof(IRoutingSource)), InlineData(typeof(ApiException))]
    [InlineData(typeof(ImmutableArray<IAnswerObserver>)), InlineData(typeof(IReadOnlyList<int[]>)), InlineData(typeof(List<int>))]
    public void The_check_refuses_what_changes_while_an_answer_runs(Type type) => Assert.NotEmpty(WritableIn(type, "", []));

    /// <summary>The paths of all fields that can be set, and of all arrays, collections, delegates and interfaces that may hide such a field.</summary>
    private static IEnumerable<string> WritableIn(Type type, string path, HashSet<Type> seen)
    {
        if (type.IsPrimitive || type.IsEnum || type == typeof(string) || type == typeof(TimeSpan) || Finished.Contains(type))
            return [];
        // A tuple is copied when it is read.
        if (type.IsGenericType && (ReadOnlyContainers.Contains(type.GetGenericTypeDefinition()) || type.Name.StartsWith(nameof(ValueTuple), StringComparison.Ordinal)))
            return type.GenericTypeArguments.SelectMany(item => WritableIn(item, path, seen));
        if (type.IsArray || type.IsInterface || type.Namespace?.StartsWith("Mesh.", StringComparison.Ordinal) != true)
            return [$"{path}: {type.Name}"];
        if (!seen.Add(type))
            return [];
        var kin = type.Assembly.GetTypes().Where(other => other.IsSubclassOf(type)).Append(type.BaseType!).Except([typeof(object), typeof(ValueType)]);
        return type.GetFields(Own).SelectMany(InField).Concat(kin.SelectMany(other => WritableIn(other, path, seen)));

        IEnumerable<string> InField(FieldInfo field)
        {
            var name = $"{path}.{field.Name.TrimStart('<').Split('>')[0]}";
            return field.IsInitOnly ? WritableIn(field.FieldType, name, seen) : [name];
        }
    }
}
