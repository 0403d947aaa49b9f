using Mesh.Contracts.Experts;

namespace Mesh.Platform.Catalog;

/// <summary>
/// The examples of <c>preset:qwen2.5</c>, all model-written. Routers and machines get that preset as its three hub names, so it is recognized by them.
/// The general model has none: it reads the questions and takes those of no field.
/// </summary>
internal static class PresetExamples
{
    private const string General = "hf:Qwen/Qwen2.5-1.5B-Instruct-GGUF", Coder = "hf:Qwen/Qwen2.5-Coder-1.5B-Instruct-GGUF", Math = "hf:bartowski/Qwen2.5-Math-1.5B-Instruct-GGUF";

    private static readonly ExampleQuestions OfCoder = ExampleQuestions.OrNull(
    [
        "Write a Python function that removes duplicates from a list and keeps the order.",
        "Why does this JavaScript print undefined? const f = () => { a: 1 }; console.log(f());",
        "I need an SQL query for the five customers with the most orders last month.",
        "How do I read a file line by line in Rust?",
        "Implement binary search in C++.",
        "My Java program throws a NullPointerException when I call get on a HashMap. How can I fix it?",
        "bash script to rename all .jpeg files in a folder to .jpg",
        "What is the difference between an interface and an abstract class in C#?",
        "Give me a regular expression that matches dates like 2024-03-17.",
        "How can I undo my last git commit without losing the changes?",
        "Center a div horizontally and vertically with CSS.",
        "Can you add unit tests for this? def slug(s): return s.lower().replace(' ', '-')",
        "Show a minimal HTTP server in Go that returns JSON.",
        "Convert this loop to use map and filter: for (const u of users) if (u.active) names.push(u.name);",
        "What does 'TypeError: list indices must be integers' mean?",
        "Create a Dockerfile for a Node.js app.",
    ])!;

    private static readonly ExampleQuestions OfMath = ExampleQuestions.OrNull(
    [
        "Solve 3x + 7 = 25 for x.",
        "What is 348 times 27?",
        "A train travels 180 km in 2.5 hours. What is its average speed?",
        "Find the derivative of x^3 * ln(x).",
        "Evaluate the integral of sin(x)^2 from 0 to pi.",
        "Two fair dice are rolled. What is the probability that their sum is 9?",
        "A jacket costs $80 after a 20% discount. How much was it before?",
        "Prove that the square root of 2 is irrational.",
        "The legs of a right triangle are 9 and 12. How long is the hypotenuse?",
        "simplify 5/6 - 3/8",
        "In how many ways can a committee of 3 be chosen from 10 people?",
        "Compute the eigenvalues of the matrix [[2, 1], [1, 2]].",
        "Mia has three times as many marbles as Tom, and together they have 48. How many does Tom have?",
        "What is the remainder when 7^100 is divided by 5?",
        "Factor x^2 - 5x + 6.",
        "Does the series 1 + 1/4 + 1/9 + ... converge?",
    ])!;

    /// <summary>Changes nothing unless all three are listed: without the general model, other questions would have nowhere to go.</summary>
    public static void AddTo(List<ListedExpert> experts)
    {
        if (!Array.TrueForAll([General, Coder, Math], repository => experts.Exists(e => IsOf(e.Spec, repository))))
            return;
        for (var i = 0; i < experts.Count; i++)
            if (experts[i].Spec is { Examples: null, Adapters.Count: 0 } spec && (IsOf(spec, Coder) ? OfCoder : IsOf(spec, Math) ? OfMath : null) is { } examples)
                experts[i] = experts[i] with { Spec = spec with { Examples = examples } };
    }

    private static bool IsOf(ExpertSpec spec, string repository) =>
        spec.ModelPath.StartsWith(repository, StringComparison.OrdinalIgnoreCase) && spec.ModelPath.AsSpan(repository.Length) is [] or [':' or '/' or '@', ..];
}
