namespace Mesh.Inference.Loading;

/// <summary>Tokens per second of a prompt, and of one session that generates.</summary>
internal readonly record struct Speed(float Prompt, float Generated);
