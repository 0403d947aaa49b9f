using System.Net;
using Mesh.Contracts.Requests;
using Microsoft.Extensions.Options;
using Microsoft.SemanticKernel;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Policy;
using SelfPrompt.Agent.Proposing;
using SelfPrompt.Agent.Settings;

namespace SelfPrompt.Agent.Asking;

/// <summary>Gives a question to the best model that has room. Whatever the model does, the asker gets the coded findings.</summary>
internal sealed class Answerer(
    MeshClient mesh, ModelKernels kernels, MeshStanding standing, BeginFollowUp begin, IOptions<SelfPromptOptions> options, TimeProvider time)
{
    /// <summary>The model's turns count as calls too. The settings of a run can only lower these.</summary>
    private Budget Budget => new(
        Math.Min(16, options.Value.MaxCalls), Math.Min(32_000, options.Value.MaxTokens), Math.Min(1200, options.Value.MaxSeconds));

    public async Task AnswerAsync(Question question, CancellationToken cancellationToken)
    {
        var facts = await MeshFacts.ReadAsync(mesh, question.Asked, cancellationToken);
        var (answer, model, notice) = await AskModelsAsync(question, facts, cancellationToken);
        await standing.RequireRunningAsync(isNow: true, cancellationToken);
        var report = (answer is null ? null : facts.LastReport) ?? await facts.WhyAsync(Period.LastDay(question.Asked), cancellationToken);
        var causes = report.Causes.Select(cause =>
            cause with { Text = Handles.Printable(cause.Text), Cure = cause.Cure with { Text = Handles.Printable(cause.Cure.Text) } });
        var troubles = report.Troubles.Select(one => one with { Text = Handles.Printable(one.Text), Advice = Handles.Printable(one.Advice) });
        var findings = report with { Causes = [.. causes], Troubles = [.. troubles] };
        question.Change(view => view with { IsOver = true, Answer = answer, Model = model, Notice = notice, Findings = findings });
    }

    private async Task<(string? Answer, string? Model, string? Notice)> AskModelsAsync(
        Question question, MeshFacts facts, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(Budget.Seconds), time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var notice = "No model on a trusted machine can call tools.";
        foreach (var model in ToolModel.Rank(facts.Experts, options.Value))
        {
            var gate = new ToolGate(Budget, new(), standing, time);
            var tools = new QuestionTools(question, facts, gate, begin);
            var kernel = kernels.Make(model.Id, tools.Plugin(), gate, Timeout.InfiniteTimeSpan);
            question.Tell($"Asking {model.Name}. On a CPU this can take minutes.");
            try
            {
                return (await new ModelDialogue(question, model, kernel, gate, tools, facts.Handles).RunAsync(either.Token), model.Name, null);
            }
            catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
            {
                notice = deadline.IsCancellationRequested ? $"{model.Name} did not answer within {Budget.Seconds:0} seconds."
                    : $"{model.Name} {Describe(fault)}.";
                // Only a model that could not begin has left the budget to the next one.
                if (fault is not HttpOperationException { StatusCode: >= HttpStatusCode.BadRequest } || gate.Spent.Calls > 1)
                    break;
            }
        }
        return (null, null, notice);
    }

    /// <summary>Another server's message is text from outside, so it is not passed on.</summary>
    private static string Describe(Exception fault) => fault switch
    {
        NoAnswerException => fault.Message,
        BudgetSpentException => "used up the budget of a question",
        HttpOperationException { ResponseContent: { } body } when body.Contains($"\"{MeshClient.NoRoom}\"") =>
            "has no room beside the loaded models and their conversations",
        HttpOperationException { ResponseContent: { } body } when body.Contains($"\"{ApiErrors.NoneReady}\"") =>
            "is not ready, or has no running worker. GET /mesh/experts says why",
        HttpOperationException { ResponseContent: { } body } when body.Contains("\"context_length_exceeded\"") =>
            "has too small a context for this question",
        HttpOperationException { StatusCode: > 0 and var status } => $"failed with status {(int)status}",
        _ => "failed to answer",
    };
}
