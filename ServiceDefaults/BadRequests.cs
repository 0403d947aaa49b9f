using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Contracts.Texts;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ServiceDefaults;

/// <summary>Why a request could not be read, for whoever sent it: the framework names the parameters of methods.</summary>
public static partial class BadRequests
{
    public static string Describe(BadHttpRequestException fault)
    {
        // The serializer wraps what its reader throws about the syntax.
        if (fault.InnerException is JsonException { InnerException: JsonException { LineNumber: { } line, BytePositionInLine: { } column } })
            return $"The body is not valid JSON at line {line + 1}, column {column + 1}.";
        if (fault.InnerException is JsonException json)
            return $"The body is not what is expected: {JsonFault.Of(json)}";
        if (Value().Match(fault.Message) is { Success: true } value)
            return $"'{value.Groups["name"].Value}' cannot be '{value.Groups["value"].Value}'.";
        if (Missing().Match(fault.Message) is { Success: true } missing)
            return missing.Groups["body"].Success ? "The request has no body." : $"'{missing.Groups["name"].Value}' is missing.";
        return fault.Message;
    }

    /// <summary>Where the framework binds a body that is too large, it sets the status and throws nothing.</summary>
    public static void NameBodyLimit(ProblemDetailsOptions options) => options.CustomizeProblemDetails = problem =>
    {
        if (problem.ProblemDetails.Status == StatusCodes.Status413PayloadTooLarge
            && problem.HttpContext.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize is { } limit)
            problem.ProblemDetails.Detail ??= $"The request body is too large. The limit is {limit} bytes.";
    };

    [GeneratedRegex("""^Failed to bind parameter ".* (?<name>\S+)" from "(?<value>.*)"\.""", RegexOptions.Singleline)]
    private static partial Regex Value();

    [GeneratedRegex("""^(Required parameter ".* (?<name>\S+)" was not provided|(?<body>Implicit body inferred))""")]
    private static partial Regex Missing();
}
