using System.ComponentModel;

namespace Mesh.Features.Status;

public sealed record ExamplesView(string Id, [property: Description("Questions of its field. Empty where it has none.")] IReadOnlyList<string> Examples);
