using Mesh.Governance.Http;

namespace Mesh.Runner.Http;

/// <summary>While the mesh is halted a worker answers no step and takes no expert that it does not know; what is loaded stays loaded.</summary>
public static class HaltRule
{
    public const string Reason = "mesh_halted: the mesh is halted, or this worker has lost its lease. It computes nothing and loads no new expert until that ends.";

    /// <exception cref="HaltedException">The mesh is halted.</exception>
    public static void RequireSpeech(this IMeshNode node)
    {
        if (!node.MaySpeak)
            throw new HaltedException();
    }

    /// <summary>An actor can refuse a call only by throwing, and the server would log that as a defect. A router that has not heard of the halt yet calls every expert.</summary>
    public static async Task RefuseAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context);
        }
        // Dapr calls the methods by reflection, which wraps what they throw before their first await.
        catch (Exception fault) when (fault.GetBaseException() is HaltedException && !context.Response.HasStarted)
        {
            // Dapr's status for an actor's method that failed.
            context.Response.StatusCode = StatusCodes.Status500InternalServerError;
            await context.Response.WriteAsync(Reason, context.RequestAborted);
        }
    }
}

internal sealed class HaltedException() : InvalidOperationException(HaltRule.Reason);
