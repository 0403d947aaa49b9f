using Mesh.Contracts.Requests;

namespace Mesh.Grammar;

/// <summary>A JSON schema or a GBNF grammar that is malformed, or that cannot be enforced.</summary>
/// <param name="path">The place of the fault, such as <c>schema.properties.age.minimum</c>.</param>
/// <param name="code"><see cref="ApiErrors.UnsupportedValue"/> where it is well-formed.</param>
public sealed class GrammarException(string? path, string message, string? code) : ApiException(ErrorKind.Invalid, message, path, code);
