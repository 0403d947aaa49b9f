using Mesh.Contracts.Requests;

namespace Mesh.Contracts.Documents;

/// <summary>Where and how to search. The tool <c>file_search</c> and a vector store's search have the same fields.</summary>
/// <param name="Collections">Their ids.</param>
public sealed record DocumentQuery(IReadOnlyList<string> Collections)
{
    public const int MaxCollections = 16, MostResults = 50;

    /// <summary>Null: the caller has not said.</summary>
    public int? MaxResults { get; init; }

    public double MinScore { get; init; }

    /// <summary>False leaves out the reranker.</summary>
    public bool Reranks { get; init; } = true;

    public AttributeFilter? Filter { get; init; }

    public static DocumentQuery Read(JsonFields fields, IReadOnlyList<string> collections) => new(collections)
    {
        MaxResults = (int?)fields.Integer("max_num_results", 1, MostResults),
        MinScore = fields.Object("ranking_options")?.Number("score_threshold", 0, 1) ?? 0,
        Reranks = fields.Object("ranking_options")?.Text("ranker", 64) != "none",
        Filter = fields.Object("filters") is { } filter ? AttributeFilter.Read(filter) : null,
    };
}
